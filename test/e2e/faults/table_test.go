//go:build clients

package faults

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
)

// gapTable has the longest gap of each fault and group, over all seeds.
type gapTable struct {
	mu           sync.Mutex
	longest      map[string]map[string]time.Duration
	faults, runs int
}

func (g *gapTable) add(h *history) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.faults += len(h.episodes)
	g.runs += len(h.runs)
	for _, e := range h.episodes {
		if len(e.promises) == 0 {
			continue
		}
		row := e.row
		if e.storm {
			row = "faults of three workers and of the service at once"
		}
		if g.longest[row] == nil {
			g.longest[row] = map[string]time.Duration{}
		}
		for group := range e.promises {
			g.longest[row][group] = max(g.longest[row][group], h.gap(group, e.span))
		}
	}
}

// String returns the table of docs/performance.md.
func (g *gapTable) String() string {
	var order []string
	for _, f := range workerFaults {
		order = append(order, f.row)
	}
	for _, f := range serviceFaults {
		order = append(order, f.row)
	}
	for _, row := range slices.Backward(slices.Sorted(maps.Keys(g.longest))) {
		if !slices.Contains(order, row) {
			order = append(order, row)
		}
	}
	lines := []string{"| fault | `continue` | `stop` | election |", "| --- | --- | --- | --- |"}
	for _, row := range order {
		cells := []string{row}
		for _, group := range allGroups {
			cell := "not run"
			if gap, played := g.longest[row][group]; played {
				cell = seconds(gap)
			}
			cells = append(cells, cell)
		}
		if g.longest[row] != nil {
			lines = append(lines, "| "+strings.Join(cells, " | ")+" |")
		}
	}
	return fmt.Sprintf("%s\n\n%d faults, %d runs of handlers", strings.Join(lines, "\n"), g.faults, g.runs)
}
