package redis

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/coordsvc/coordsvc/internal/model"
)

// settings has the server's settings that decide how durable its data is.
type settings struct {
	readAt time.Time
	// evicts is true if the server may evict keys that have an expiry. If it may evict any key, eviction holds the
	// warning.
	evicts   bool
	eviction string
	fill     model.Fill
	// fsync is appendfsync, or "off" without appendonly, or "" if the server does not tell.
	fsync                       string
	usesWaitAOF, hasMinReplicas bool
	// forgets is true if a restart of the server loses confirmed changes, and the URL does not accept that.
	forgets bool
	// process identifies the server process. replicas is the number of its replicas that must confirm a write.
	process  string
	replicas int
}

var (
	// This matches the replicas that are alive. They report each second, and waiting for a silent one would block all
	// writes until repl-timeout, which is a minute.
	livingReplica  = regexp.MustCompile(`state=online,offset=\d+,lag=[012]\b`)
	keyCounts      = regexp.MustCompile(`:keys=(\d+),expires=(\d+)`)
	withoutWaitAOF = regexp.MustCompile(`^([0-6]|7\.[01])\.`)
)

func fieldOf(info, name string) string {
	_, rest, _ := strings.Cut(info, "\n"+name+":")
	value, _, _ := strings.Cut(rest, "\r")
	return value
}

func readSettings(info string) *settings {
	field := func(name string) string { return fieldOf(info, name) }
	number := func(name string) int64 {
		n, _ := strconv.ParseInt(field(name), 10, 64)
		return n
	}
	s := &settings{
		readAt: time.Now(), process: field("run_id"), replicas: len(livingReplica.FindAllString(info, -1)),
		hasMinReplicas: field("min_slaves_good_slaves") != "",
		usesWaitAOF:    !withoutWaitAOF.MatchString(field("redis_version")),
	}
	if field("aof_enabled") != "1" {
		s.fsync = "off"
		s.forgets = number("connected_slaves") == 0
	}
	policy := cmp.Or(field("maxmemory_policy"), "noeviction")
	s.evicts = policy != "noeviction" && field("maxmemory") != "0"
	if s.evicts && !strings.HasPrefix(policy, "volatile-") {
		s.eviction = "With maxmemory-policy " + policy + ", Redis may evict coordsvc's keys: set noeviction or volatile-lru."
	}
	if !s.evicts || !isCache(info) {
		s.fill = model.Fill{
			Used: number("used_memory") - number("mem_not_counted_for_evict"), Limit: number("maxmemory"),
			Remedy: "Raise the maxmemory of Redis, or delete other keys.",
		}
	}
	return s
}

// isCache reports whether the server is mainly a cache, meaning that over a tenth of its keys expire. Such a server is
// normally full, and frees memory by eviction.
func isCache(info string) bool {
	var all, expiring int
	for _, database := range keyCounts.FindAllStringSubmatch(info, -1) {
		keys, _ := strconv.Atoi(database[1])
		expires, _ := strconv.Atoi(database[2])
		all += keys
		expiring += expires
	}
	return 10*expiring > all
}

// waitsForDisk reports whether a write must wait for Redis's next fsync. It need not with "always", where Redis syncs
// before it responds, and cannot with "no", where it never syncs.
func (s *settings) waitsForDisk() bool { return s.fsync == "everysec" && s.usesWaitAOF }

func (s *settings) caution() string {
	all := []string{s.eviction}
	switch {
	case s.fsync == "always":
	case s.waitsForDisk():
		all = append(all, "With appendfsync everysec, each change waits for the disk of Redis, and a move takes about 6 s. "+
			"Set appendfsync always. Or add wait_for_disk=false to the store's URL: a crash of Redis can then lose changes.")
	case s.forgets:
		all = append(all, "Redis has neither appendonly nor a replica, so its restart loses confirmed changes: set "+
			"appendonly yes and appendfsync always. To accept that loss, add wait_for_disk=false to the store's URL.")
	case s.fsync == "off":
		all = append(all, "A restart of Redis can lose changes: set appendonly yes and appendfsync always.")
	case s.fsync == "":
		all = append(all, "Redis does not show appendfsync. Unless that is always, a crash can lose changes.")
	default:
		all = append(all, "A crash of Redis can lose changes: set appendfsync always.")
	}
	if s.replicas == 0 && !s.forgets {
		all = append(all, "No replica of Redis confirms the changes.")
	} else if s.replicas > 1 && !s.hasMinReplicas {
		all = append(all, "Two primaries at once can give two leaders: set min-replicas-to-write.")
	}
	return strings.TrimSpace(strings.Join(all, " "))
}

// awaitDurable waits until a connection's writes are on disk and replicated, as far as the server's settings allow.
func (s *settings) awaitDurable(ctx context.Context, conn *redis.Conn) error {
	limit := func() int64 { // in ms; it expires before ctx, so that the error names the cause
		deadline, _ := ctx.Deadline()
		return max(min(time.Until(deadline), 3*time.Second).Milliseconds()*9/10, 1)
	}
	if s.replicas > 0 { // all, because any of them may be promoted
		if replicas, err := conn.Do(ctx, "WAIT", s.replicas, limit()).Int(); replicas < s.replicas {
			return cmp.Or(err, errors.New("one of its replicas has not confirmed the change"))
		}
	}
	if s.waitsForDisk() {
		if synced, err := conn.Do(ctx, "WAITAOF", 1, 0, limit()).Int64Slice(); err != nil || synced[0] == 0 {
			return cmp.Or(err, errors.New("its disk has not confirmed the change; check no-appendfsync-on-rewrite"))
		}
	}
	return nil
}

// replicaGrace is how long writes keep waiting for a replica that has disconnected. It may just have been promoted,
// which Sentinel needs a second or two to announce.
const replicaGrace = 3 * time.Second

// replicaCounter remembers how many replicas a server had recently, across reconnects.
type replicaCounter struct {
	mu   sync.Mutex
	full settings
}

// expected returns how many replicas must confirm a change.
func (h *replicaCounter) expected(now *settings) int {
	h.mu.Lock()
	defer h.mu.Unlock()
	if now.process != h.full.process || now.replicas >= h.full.replicas ||
		now.readAt.Sub(h.full.readAt) > replicaGrace {
		h.full = *now
	}
	return h.full.replicas
}
