package keeper

import (
	"context"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"
)

// ReapInherited collects the ended processes that are this one's children only because it is process 1, such as those
// that `docker exec` leaves behind. It returns when ctx ends.
func ReapInherited(ctx context.Context) {
	exits := make(chan os.Signal, 1)
	signal.Notify(exits, syscall.SIGCHLD)
	defer signal.Stop(exits)
	for {
		ended := slices.DeleteFunc(descendants(), func(p process) bool { return p.parent != os.Getpid() || !p.ended })
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Second): // meanwhile, os/exec collects the children that it has started
		}
		keepers.Lock()
		for _, p := range ended {
			if !keepers.pids[p.pid] {
				_, _ = syscall.Wait4(p.pid, nil, syscall.WNOHANG, nil) // it may have been collected
			}
		}
		keepers.Unlock()
		select {
		case <-ctx.Done():
			return
		case <-exits:
		}
	}
}
