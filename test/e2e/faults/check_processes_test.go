package faults

import (
	"slices"
	"strings"
	"time"
)

const (
	sampleEvery = 2 * time.Second
	// warmUp is how many samples of a process belong to its start. window is how many are compared at once.
	warmUp, window = 2, 4
)

// allowance is how much a process may use: a share of one core, and growth over its life.
type allowance struct {
	core                float64
	files, threads, mib int
	// slowStart is how many samples its start may last beyond warmUp, as long as it is busy without a break.
	slowStart int
}

var (
	workerAllowance  = allowance{core: 0.1, files: 40, threads: 20, mib: 60}
	replicaAllowance = allowance{core: 0.2, files: 150, threads: 20, mib: 60}
	// A JVM interprets and compiles code that it has not run often, such as the TLS handshakes of its first outage.
	jvmAllowance = allowance{core: 0.2, files: 40, threads: 20, mib: 60, slowStart: 6}
)

func (l *life) allowance() allowance {
	switch {
	case l.group == "":
		return replicaAllowance
	case strings.Contains(l.id, "-java-"):
		return jvmAllowance
	}
	return workerAllowance
}

// checkProcesses demands that no process ends by itself, spins, or keeps growing.
func (h *history) checkProcesses() (all []finding) {
	for _, l := range h.lives {
		if l.exit != "" {
			all = append(all, found("exit", "%s %s", l.label, l.exit))
		}
		allowed := l.allowance()
		if len(l.samples) >= warmUp+2*window {
			all = append(all, h.checkSpin(l, allowed)...)
			all = append(all, checkGrowth(l, allowed)...)
		}
	}
	return all
}

func (h *history) checkSpin(l *life, allowed allowance) []finding {
	started := warmUp
	for started < warmUp+allowed.slowStart && l.cores(started-1, started) > allowed.core {
		started++
	}
	for i := started; i+window < len(l.samples); i++ {
		if share := l.cores(i, i+window); share > allowed.core {
			return []finding{found("spin", "%s used %.2f cores %s", l.label, share, h.during(l.samples[i].at))}
		}
	}
	return nil
}

// cores is the share of a core that the process used between two samples.
func (l *life) cores(from, to int) float64 {
	return float64(l.samples[to].cpu-l.samples[from].cpu) / float64(l.samples[to].at-l.samples[from].at)
}

func checkGrowth(l *life, allowed allowance) (all []finding) {
	for _, resource := range []struct {
		name    string
		allowed int
		of      func(sample) int
	}{
		{"open files", allowed.files, func(s sample) int { return s.files }},
		{"threads", allowed.threads, func(s sample) int { return s.threads }},
		{"MiB", allowed.mib, func(s sample) int { return s.mib }},
	} {
		var values []int
		for _, s := range l.samples[warmUp:] {
			values = append(values, resource.of(s))
		}
		first := slices.Min(values[:window])
		last := slices.Min(values[len(values)-window:])
		if last-first > resource.allowed {
			all = append(all, found("leak", "%s grew from %d to %d %s", l.label, first, last, resource.name))
		}
	}
	return all
}
