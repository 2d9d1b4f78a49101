package agent

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/client"
)

// shareEndpoint is where the programs of Options.Each report. Each run has a path of its own, so a program that was
// told to stop cannot report for its successor.
type shareEndpoint struct {
	*endpoint

	mu     sync.Mutex
	shares map[string]*client.Share
}

func openShareEndpoint(ctx context.Context, address string) (*shareEndpoint, error) {
	e := &shareEndpoint{shares: map[string]*client.Share{}}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /{run}/ready", e.handle(func(share *client.Share, _ []byte) error {
		share.Ready()
		return nil
	}))
	mux.HandleFunc("POST /{run}/progress", e.handle(reportProgress))
	var err error
	e.endpoint, err = listen(ctx, address, mux)
	return e, err
}

// add returns the URL for one run, which is valid until remove is called.
func (e *shareEndpoint) add(share *client.Share) (url string, remove func()) {
	run := rand.Text()
	e.mu.Lock()
	defer e.mu.Unlock()
	e.shares[run] = share
	return e.url() + "/" + run, func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		delete(e.shares, run)
	}
}

func (e *shareEndpoint) handle(apply func(*client.Share, []byte) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		e.mu.Lock()
		share := e.shares[r.PathValue("run")]
		e.mu.Unlock()
		if share == nil {
			http.Error(w, "this run has ended; use the URL in "+EnvEndpoint, http.StatusNotFound)
			return
		}
		text, ok := body(w, r)
		if !ok {
			return
		}
		if err := apply(share, text); err != nil {
			http.Error(w, err.Error(), http.StatusUnprocessableEntity)
			return
		}
		w.WriteHeader(http.StatusNoContent)
	}
}

// maxBehindSeconds is about 30 years. A larger number is no age, but a timestamp or another unit.
const maxBehindSeconds = 1e9

// reportProgress takes a position, or an object with the position and the lag.
func reportProgress(share *client.Share, text []byte) error {
	var report struct {
		Position      *int64  `json:"position"`
		BehindSeconds float64 `json:"behind_seconds"`
	}
	text = bytes.TrimSpace(bytes.TrimPrefix(text, []byte("\ufeff")))
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	var into any = &report.Position
	if bytes.HasPrefix(text, []byte("{")) {
		into = &report
	}
	if err := decoder.Decode(into); err != nil || report.Position == nil || decoder.More() {
		return fmt.Errorf(`%.60q is neither a whole number nor like {"position": 17, "behind_seconds": 2.5}`, text)
	}
	if report.BehindSeconds > maxBehindSeconds {
		return errors.New("behind_seconds is too large; give the age of the oldest unhandled message in seconds")
	}
	share.Report(*report.Position, time.Duration(max(report.BehindSeconds, 0)*float64(time.Second)))
	return nil
}
