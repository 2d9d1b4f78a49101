package memory

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"net/http"
	"os"
	"path"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// limitSource is one place from which a memory limit can be read. The smallest limit applies.
type limitSource struct {
	name string
	// read returns bytes, or 0 for no limit.
	read func(context.Context) (int64, error)

	// last is the last value that was read, which stays in use after a failed read. failing is true until the next
	// successful one.
	last    int64
	failing bool
}

func sources(o Options) []*limitSource {
	if o.Limit > 0 {
		return []*limitSource{
			{name: "--max-memory", read: func(context.Context) (int64, error) { return o.Limit, nil }},
		}
	}
	return []*limitSource{
		{name: "cgroup", read: cgroupMax},
		{name: "memory.high", read: func(context.Context) (int64, error) { return cgroupHigh(os.DirFS("/")) }},
		{name: "ECS task", read: (&ecsTask{url: o.Getenv("ECS_CONTAINER_METADATA_URI_V4")}).limit},
	}
}

// cgroupMax returns the memory limit of the process's cgroup and its visible parents.
func cgroupMax(context.Context) (int64, error) {
	found, err := memlimit.FromCgroup()
	if errors.Is(err, memlimit.ErrNoLimit) || errors.Is(err, memlimit.ErrNoCgroup) ||
		errors.Is(err, memlimit.ErrCgroupsNotSupported) {
		return 0, nil
	}
	return int64(min(found, math.MaxInt64)), err
}

var unifiedCgroup = regexp.MustCompile(`(?m)^0::(/.*)$`)

// cgroupHigh returns the limit from which cgroup v2 stalls the process, which is systemd's MemoryHigh.
func cgroupHigh(root fs.FS) (least int64, err error) {
	groups, err := readIfPresent(root, "proc/self/cgroup")
	own := unifiedCgroup.FindStringSubmatch(groups)
	if own == nil {
		return 0, err
	}
	for dir := path.Clean(own[1]); ; dir = path.Dir(dir) {
		text, err := readIfPresent(root, path.Join("sys/fs/cgroup", dir, "memory.high"))
		if high, _ := strconv.ParseInt(text, 10, 64); isBelow(high, least) { // "max" gives 0
			least = high
		}
		if err != nil || dir == "/" {
			return least, err
		}
	}
}

// isBelow reports whether limit a is lower than limit b, where 0 means unlimited.
func isBelow(a, b int64) bool { return a > 0 && (b == 0 || a < b) }

func readIfPresent(root fs.FS, name string) (string, error) {
	text, err := fs.ReadFile(root, name)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return strings.TrimSpace(string(text)), err
}

// ecsTask reads an ECS task's memory limit from the ECS agent, because cgroup v2 hides that limit from the task's
// containers.
type ecsTask struct {
	// url is the agent's address. It is "" outside ECS, and after the first response, because a task is never resized.
	url   string
	bytes int64
}

func (t *ecsTask) limit(ctx context.Context) (int64, error) {
	if t.url == "" {
		return t.bytes, nil
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, t.url+"/task", http.NoBody)
	if err != nil {
		return 0, err
	}
	response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request) // never through a proxy
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return 0, fmt.Errorf("the ECS agent answered %s", response.Status)
	}
	var task struct{ Limits struct{ Memory int32 } } // in MiB
	if err := json.NewDecoder(response.Body).Decode(&task); err != nil {
		return 0, err
	}
	t.url = ""
	t.bytes = int64(task.Limits.Memory) << 20
	return t.bytes, nil
}
