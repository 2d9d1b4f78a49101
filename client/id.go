package client

import (
	"crypto/rand"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"
)

// DefaultInstanceID is the host's name with the process id. Containers can have the same one, so a worker with this id
// adds a random suffix when it learns that another process uses it.
func DefaultInstanceID() string {
	host, _ := os.Hostname()
	return orDefault(host, "worker") + "-" + strconv.Itoa(os.Getpid())
}

// InstanceID returns the id that the worker currently reports under. It can change: see DefaultInstanceID.
func (w *Worker) InstanceID() string { return *w.id.Load() }

func (w *Worker) changeInstanceID() {
	old := w.id.Swap(new(w.opts.InstanceID + "-" + randomText(6)))
	w.opts.Logger.Warn("another process has the same default id; changing it", "from", *old, "to", w.InstanceID())
}

// incarnations numbers this process's workers in each group.
var incarnations = struct { //nolint:gochecknoglobals // it describes the process
	sync.Mutex
	process string
	started map[string]int
}{process: time.Now().UTC().Format("20060102T150405Z") + "-" + randomText(10), started: map[string]int{}}

// nextIncarnation returns an incarnation that is new within the group. This process's workers in other groups get the
// same one, so that the service counts their broken connections as one crash.
func nextIncarnation(group string) string {
	incarnations.Lock()
	defer incarnations.Unlock()
	incarnations.started[group]++
	return incarnations.process + "-" + strconv.Itoa(incarnations.started[group])
}

func randomText(length int) string { return strings.ToLower(rand.Text()[:length]) }
