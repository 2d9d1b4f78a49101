package agent

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net/http"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/internal/model/plaintext"
)

// shareEndpoint is the local HTTP server for the programs of Options.Each. Each run has its own path, so a program that
// was told to stop cannot report for its successor.
type shareEndpoint struct {
	*endpoint

	// owners returns the cache of subscription owners, which it starts on first use.
	owners func() (*client.Owners, error)

	mu   sync.Mutex
	runs map[string]*shareRun
}

// shareRun is one run of the program for one subscription.
type shareRun struct {
	share *client.Share
	// own waits until the subscription is owned, like client.Share.Own. It fails when the program must stop.
	own func() (token int64, err error)
	// owned is true once the program may know its token.
	owned atomic.Bool
	// informed is true once the program may know its checkpoint.
	informed atomic.Bool
	log      *slog.Logger
}

func openShareEndpoint(ctx context.Context, address string, worker client.Options) (*shareEndpoint, error) {
	e := &shareEndpoint{runs: map[string]*shareRun{}}
	e.owners = sync.OnceValues(func() (*client.Owners, error) { return client.WatchOwners(ctx, worker) })
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{run}/owner", e.getOwner)
	mux.HandleFunc("POST /{run}/own", e.awaitOwnership)
	mux.HandleFunc("POST /{run}/ready", e.handle(func(r *shareRun, _ []byte) error {
		if !r.owned.Load() {
			return errors.New("the program has no token yet; call POST /own first")
		}
		r.share.Ready()
		return nil
	}))
	mux.HandleFunc("POST /{run}/progress", e.handle(func(r *shareRun, text []byte) error {
		return reportProgress(r.share, text)
	}))
	mux.HandleFunc("POST /{run}/load", e.handle(func(r *shareRun, text []byte) error {
		return reportLoad(r.share, text)
	}))
	mux.HandleFunc("GET /{run}/checkpoint", e.getCheckpoint)
	mux.HandleFunc("POST /{run}/checkpoint", e.handle((*shareRun).save))
	mux.HandleFunc("POST /{run}/flush", e.flush)
	mux.HandleFunc("GET /{run}/stopping", e.awaitStop)
	var err error
	e.endpoint, err = listen(ctx, address, mux)
	return e, err
}

// add returns the URL for one run, which is valid until remove is called.
func (e *shareEndpoint) add(r *shareRun) (url string, remove func()) {
	id := rand.Text()
	e.mu.Lock()
	defer e.mu.Unlock()
	e.runs[id] = r
	return e.url() + "/" + id, func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		delete(e.runs, id)
	}
}

// find returns a run. If the run has ended, it responds with 404 and returns nil.
func (e *shareEndpoint) find(w http.ResponseWriter, r *http.Request) *shareRun {
	e.mu.Lock()
	defer e.mu.Unlock()
	found := e.runs[r.PathValue("run")]
	if found == nil {
		http.Error(w, "this run has ended; use the URL in "+EnvEndpoint, http.StatusNotFound)
		return nil
	}
	return found
}

// awaitOwnership responds with the fencing token, once the previous owner has stopped.
func (e *shareEndpoint) awaitOwnership(w http.ResponseWriter, r *http.Request) {
	run := e.find(w, r)
	if run == nil {
		return
	}
	_ = http.NewResponseController(w).SetWriteDeadline(time.Time{}) // the previous owner may stop slowly
	token, err := run.own()
	if err != nil {
		http.Error(w, "the move was cancelled; stop", http.StatusGone)
		return
	}
	run.owned.Store(true)
	_, _ = fmt.Fprintln(w, token)
}

// awaitStop handles a long poll that returns when the program is asked to stop.
func (e *shareEndpoint) awaitStop(w http.ResponseWriter, r *http.Request) {
	run := e.find(w, r)
	if run == nil {
		return
	}
	stop, asked := run.share.Stop()
	if !asked {
		w.WriteHeader(http.StatusNoContent)
		return
	}
	response := map[string]any{"reason": stop.Reason, "deadline": stop.Deadline.UTC()}
	if stop.Intent != "" {
		response["intent"] = stop.Intent
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(response) // a child that went away does not read it
}

func (e *shareEndpoint) handle(apply func(*shareRun, []byte) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		run := e.find(w, r)
		if run == nil {
			return
		}
		text, ok := readBody(w, r)
		if !ok {
			return
		}
		if err := apply(run, text); err != nil {
			http.Error(w, err.Error(), http.StatusUnprocessableEntity)
			return
		}
		w.WriteHeader(http.StatusNoContent)
	}
}

// maxBehindSeconds is about 30 years. A larger number is probably a timestamp, or in another unit.
const maxBehindSeconds = 1e9

// reportProgress parses and reports a position, or an object with the position and the lag.
func reportProgress(share *client.Share, text []byte) error {
	var report struct {
		Position      *int64  `json:"position"`
		BehindSeconds float64 `json:"behind_seconds"`
	}
	text = trimmed(text)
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

func reportLoad(share *client.Share, text []byte) error {
	load, err := strconv.ParseFloat(string(trimmed(text)), 64)
	if err != nil || load < 0 || math.IsNaN(load) || math.IsInf(load, 0) {
		return fmt.Errorf("%.40q is not a number of 0 or more, such as 12.5", text)
	}
	share.Load(load)
	return nil
}

// trimmed removes a byte order mark, and white space at both ends.
func trimmed(text []byte) []byte { return bytes.TrimSpace(plaintext.Decode(text)) }
