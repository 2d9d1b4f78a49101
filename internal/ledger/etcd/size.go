package etcd

import (
	"bufio"
	"context"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/transport/endpoint"
)

const (
	measureEvery = 5 * time.Second
	remedy       = "Run etcdctl compact and etcdctl defrag, and set etcd's --auto-compaction-retention=10m."
	// maxMeasureFailures is the number of consecutive failures to measure etcd's size after which we warn. A restart of
	// etcd causes fewer.
	maxMeasureFailures = 3
)

// gauge compares the size of etcd's file with its quota, as etcd does before each write.
type gauge struct {
	mu       sync.Mutex
	began    time.Time
	fill     model.Fill
	failures int
}

// read returns the last measurement, and starts the next one in the background if it is due, so that a lock renewal
// never waits for it.
func (g *gauge) read(c *client) (_ model.Fill, caution string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if time.Since(g.began) > measureEvery {
		g.began = time.Now()
		go func() { g.record(c.measure()) }()
	}
	if g.failures >= maxMeasureFailures {
		return model.Fill{Unknown: true}, "etcd shows its quota neither in its status nor at /metrics, so no alarm " +
			"says when it fills up. Watch its size yourself, and set --auto-compaction-retention."
	}
	return g.fill, ""
}

func (g *gauge) record(size, quota int64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.failures++
	if size > 0 && quota != 0 { // a negative quota means unlimited
		g.fill = model.Fill{Used: size, Limit: max(quota, 0), Remedy: remedy}
		g.failures = 0
	}
}

// measure returns the size and quota of etcd's database, or 0 for a value that etcd does not reveal. Its status may
// lack the quota before 3.6, and some versions of 3.5 and 3.6 show the status only to root. The fallback is the metrics
// endpoint, which needs no login but may be on another port.
func (c *client) measure() (size, quota int64) {
	ctx, cancel := context.WithTimeout(c.Ctx(), measureEvery)
	defer cancel()
	status, _ := etcdserverpb.NewMaintenanceClient(c.ActiveConnection()).Status(ctx, &etcdserverpb.StatusRequest{})
	if status.GetDbSizeQuota() != 0 {
		return status.GetDbSize(), status.GetDbSizeQuota()
	}
	return c.readMetrics(ctx)
}

func (c *client) readMetrics(ctx context.Context) (size, quota int64) {
	page := url.URL{Scheme: "http", Host: c.Endpoints()[0], Path: "/metrics"}
	if c.tls != nil {
		page.Scheme = "https"
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, page.String(), http.NoBody)
	if err != nil {
		return 0, 0
	}
	transport := http.Transport{TLSClientConfig: c.tls, DialContext: endpoint.DialAnyAddress, DisableKeepAlives: true}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return 0, 0
	}
	defer response.Body.Close()
	wanted := map[string]*int64{"etcd_mvcc_db_total_size_in_bytes": &size, "etcd_server_quota_backend_bytes": &quota}
	for lines := bufio.NewScanner(response.Body); lines.Scan(); {
		if name, text, _ := strings.Cut(lines.Text(), " "); wanted[name] != nil {
			value, _ := strconv.ParseFloat(text, 64)
			*wanted[name] = int64(value)
		}
	}
	return size, quota
}
