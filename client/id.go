package client

import (
	"crypto/rand"
	"os"
	"strconv"
	"strings"
	"time"
)

// DefaultInstanceID is the host's name with the process id. Containers can have the same one, so a worker with this id
// adds a random suffix when it learns that another process uses it.
func DefaultInstanceID() string {
	host, _ := os.Hostname()
	return orElse(host, "worker") + "-" + strconv.Itoa(os.Getpid())
}

// InstanceID is the id under which the worker reports now: see DefaultInstanceID.
func (w *Worker) InstanceID() string { return *w.id.Load() }

func (w *Worker) rename() {
	old := w.id.Swap(new(w.opts.InstanceID + "-" + randomText(6)))
	w.opts.Logger.Warn("another process has the same default id; changing it", "from", *old, "to", w.InstanceID())
}

// madeUp is new for every start.
func madeUp() string { return time.Now().UTC().Format("20060102T150405Z") + "-" + randomText(10) }

func randomText(length int) string { return strings.ToLower(rand.Text()[:length]) }
