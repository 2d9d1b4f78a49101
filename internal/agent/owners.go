package agent

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
)

// ownerWait is how long a request for a subscription's owner waits for a handover to finish.
const ownerWait = 10 * time.Second

// getOwner responds with the address of the worker that runs a subscription of the group.
func (e *shareEndpoint) getOwner(w http.ResponseWriter, r *http.Request) {
	if e.find(w, r) == nil {
		return
	}
	name, err := subscriptionAskedFor(r.URL.Query())
	if err != nil {
		http.Error(w, err.Error(), http.StatusUnprocessableEntity)
		return
	}
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(2 * ownerWait)) // every connection supports it
	ctx, cancel := context.WithTimeout(r.Context(), ownerWait)
	defer cancel()
	var address string
	owners, err := e.owners()
	if err == nil {
		address, err = owners.Of(ctx, name, r.URL.Query()["not"]...)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	_, _ = fmt.Fprintln(w, address) //nolint:gosec // plain text, for the program
}

func subscriptionAskedFor(query url.Values) (string, error) {
	if name := query.Get("subscription"); name != "" {
		return name, nil
	}
	pattern := query.Get("range")
	r, err := ranges.Parse(pattern)
	if _, number := r.Member(0); err != nil || number == "" || !query.Has("key") {
		return "", errors.New("ask with ?subscription=NAME, or with ?key=KEY&range=shard-{0..23}")
	}
	return client.ShardOf(query.Get("key"), pattern), nil
}
