//go:build load

package load

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/app"
)

// TestMain lets this binary stand in for `coordsvc serve --listen ADDRESS`, as a bare server.
func TestMain(m *testing.M) {
	if len(os.Args) < 4 || os.Args[1] != "serve" {
		os.Exit(m.Run())
	}
	server := app.NewServer(orEmptyList(decodeOnly), slog.New(slog.DiscardHandler))
	if workers, held := strings.CutPrefix(os.Args[len(os.Args)-1], "--held="); held {
		n, _ := strconv.Atoi(workers)                            // spawnBare wrote it
		server = &http.Server{Handler: orEmptyList(holdOnly(n))} //nolint:gosec // without even the cost of timeouts
	}
	server.Addr = os.Args[3]
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	go func() { _ = server.ListenAndServe(); stop() }()
	<-ctx.Done()
}

// spawnBare starts a bare server. With --held=WORKERS it holds heartbeats.
func spawnBare(b *testing.B, args ...string) process {
	b.Helper()
	self, err := os.Executable()
	require.NoError(b, err)
	return spawnProgram(b, self, args...)
}

// orEmptyList answers a GET with the empty list for which spawn waits.
func orEmptyList(heartbeat http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			_, _ = io.WriteString(w, "{}")
			return
		}
		heartbeat(w, r)
	}
}

// decodeOnly is the yardstick for plain heartbeats: it decodes the body with encoding/json, and has one answer.
func decodeOnly(w http.ResponseWriter, r *http.Request) {
	var heartbeat struct {
		InstanceID    string   `json:"instance_id"`
		Group         string   `json:"group"`
		Timestamp     string   `json:"timestamp"`
		Subscriptions []string `json:"subscriptions"`
		InFlightCount int64    `json:"in_flight_count"`
		IsLeader      bool     `json:"is_leader"`
		LoadFactor    float64  `json:"load_factor"`
	}
	body, err := io.ReadAll(r.Body)
	if err != nil || json.Unmarshal(body, &heartbeat) != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_, _ = io.WriteString(w, `{"status":"healthy"}`)
}

// holdOnly is the yardstick for held heartbeats. It decodes the body, waits as long as the service does, and answers
// with a list that follows from the worker's number.
func holdOnly(workers int) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var heartbeat struct {
			InstanceID    string            `json:"instance_id"`
			Group         string            `json:"group"`
			Subscriptions []string          `json:"subscriptions"`
			CanServe      []string          `json:"can_serve"`
			Labels        map[string]string `json:"labels"`
		}
		if json.NewDecoder(r.Body).Decode(&heartbeat) != nil {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		if r.URL.RawQuery != "seen=" {
			select {
			case <-time.After(4500*time.Millisecond + rand.N(500*time.Millisecond)):
			case <-r.Context().Done():
			}
		}
		var serve []map[string]any
		first, _ := strconv.Atoi(heartbeat.InstanceID[strings.LastIndex(heartbeat.InstanceID, "-")+1:])
		for i := first; i < fleetNames; i += workers {
			grant := map[string]any{"subscription": fmt.Sprint("shard-", i), "fencing_token": 310376161254}
			serve = append(serve, grant)
		}
		answer := map[string]any{"status": "healthy", "serve": serve, "revision": 1, "etag": "x"}
		_ = json.NewEncoder(w).Encode(answer) //nolint:errchkjson // the worker may be gone
	}
}
