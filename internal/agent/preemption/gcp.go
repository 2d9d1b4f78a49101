package preemption

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

const (
	gcpPreempted = "/computeMetadata/v1/instance/preempted"
	// gcpWindow is the time that a preempted instance has left.
	gcpWindow = 30 * time.Second
	// gcpPoll is how long the metadata server is asked to wait for a change, so that a dead connection is noticed.
	gcpPoll = time.Minute
)

// gcp long-polls Compute Engine's metadata server for a preemption.
type gcp struct {
	ask *metadataClient
	// seen is the ETag of the newest response. With it, the next request waits for a change.
	seen string
}

// pause returns the polling interval for a server that does not support long polls.
func (g *gcp) pause() time.Duration { return time.Second }

func (g *gcp) poll(ctx context.Context) (*Notice, error) {
	path := gcpPreempted
	within := responseTimeout
	if g.seen != "" {
		wait := url.Values{
			"wait_for_change": {"true"}, "last_etag": {g.seen}, "timeout_sec": {strconv.Itoa(int(gcpPoll.Seconds()))},
		}
		path += "?" + wait.Encode()
		within = gcpPoll + responseTimeout
	}
	r, err := g.ask.do(ctx, within, http.MethodGet, path, header{"Metadata-Flavor", "Google"})
	switch {
	case err != nil:
		g.seen = "" // the next request then checks the server at once, without a long poll
		return nil, err
	case r.status == http.StatusNotFound && r.header.Get("Metadata-Flavor") == "Google":
		g.seen = ""
		return nil, fmt.Errorf("%w; on GKE with Workload Identity, the pod needs hostNetwork", r.unexpected(gcpPreempted))
	case r.status != http.StatusOK || r.header.Get("Metadata-Flavor") != "Google":
		g.seen = ""
		return nil, r.unexpected(gcpPreempted)
	case r.body == "TRUE":
		return &Notice{Cloud: GCP, What: "preempted", Within: gcpWindow}, nil
	}
	g.seen = r.header.Get("ETag")
	return nil, nil
}
