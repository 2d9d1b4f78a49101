//go:build clients

package clients_test

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/test/program"
)

const patiently = "--heartbeat-timeout=1m"

func (f *fleet) placement(name string) (p rest.Placement) {
	f.call("GET", "/v1/workloads/default/subscriptions/"+name, "", &p)
	p.Step = cmp.Or(p.Step, &rest.Step{})
	return p
}

// awaitDue waits until s has no step to run before the given time from now.
func (f *fleet) awaitDue(in time.Duration) {
	soon(f.t, fmt.Sprint("its next step is due in ", in), func() bool {
		step := f.placement("s").Step
		return step.DueAt != nil && !step.RunRequested && (time.Until(*step.DueAt)-in).Abs() < 10*time.Minute
	})
}

func (f *fleet) restart(name string) {
	before := f.placement(name).FencingToken
	f.call("POST", "/v1/workloads/default/restart", `{"all":true}`, new(any))
	soon(f.t, "it has restarted", func() bool {
		p := f.placement(name)
		return p.FencingToken > before && p.Phase == "serving"
	})
}

func (w *output) startedFrom() []string {
	return regexp.MustCompile(`(?m)^from \d+$`).FindAllString(w.all(), -1)
}

func (w *output) awaitText(t *testing.T, text string) {
	t.Helper()
	soon(t, text, func() bool { return strings.Contains(w.all(), text) })
}

func TestEveryClientKeepsTheScheduleOfADailyStep(t *testing.T) {
	t.Parallel()
	for name, command := range ourClients {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := &fleet{t: t, server: serve(t, patiently)}
			var w output
			w.run(t, command(t, "daily"), "COORDSVC_SERVER="+f.server)
			w.awaitText(t, "from 0")
			f.awaitDue(24 * time.Hour)
			f.call("PUT", "/v1/workloads/default/checkpoints/s", `{"value":10}`, new(any))
			f.awaitDue(time.Hour)
			f.restart("s")
			f.call("POST", "/v1/workloads/default/run", `{"all":true}`, new(any))
			f.awaitDue(time.Hour)
			w.awaitText(t, "from 12")
			assert.Equal(t, []string{"from 0", "from 10", "from 11", "from 12"}, w.startedFrom())
			assert.Nil(t, f.placement("s").Work)

			f.call("PUT", "/v1/workloads/default/checkpoints/s", `{"value":20}`, new(any))
			soon(t, "it times out twice", func() bool { return f.placement("s").Step.Errors >= 2 })
			assert.Contains(t, *f.placement("s").Step.Error, "the step has timed out after 3")
		})
	}
}

func TestEveryClientsDailyStepKeepsItsTimeThroughAnUpgradeAndARollback(t *testing.T) {
	t.Parallel()
	for name, command := range ourClients {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			flags := []string{briefly, "--data-dir", inMemory(t)}
			server, stop := serveWith(t, program.BaselineCoordsvc(t), flags...)
			flags = append(flags, "--listen", strings.TrimPrefix(server, "http://"))
			f := &fleet{t: t, server: server}
			var w output
			w.run(t, command(t, "daily"), "COORDSVC_SERVER="+server)
			w.awaitText(t, "from 0")
			for range 2 {
				f.restart("s")
				stop()
				_, stop = serveWith(t, program.Current(t), flags...)
				f.awaitDue(24 * time.Hour)
				assert.False(t, f.placement("s").Step.NotRunYet)
				stop()
				_, stop = serveWith(t, program.BaselineCoordsvc(t), flags...)
			}
			assert.Equal(t, []string{"from 0"}, w.startedFrom())
		})
	}
}

// eachPackage leaves out the agent, whose steps are those of the Go package.
func eachPackage(t *testing.T, kind string, test func(t *testing.T, f *fleet, command []string)) {
	t.Helper()
	for name, command := range ourClients {
		if name != "agent" {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				test(t, &fleet{t: t, server: serve(t, briefly)}, command(t, kind))
			})
		}
	}
}

func TestEveryPackageGivesARunningStepItsTime(t *testing.T) {
	t.Parallel()
	eachPackage(t, "lasting", func(t *testing.T, f *fleet, command []string) {
		var first, second output
		secondsLeft := func(w *output, reason string) int {
			w.awaitText(t, reason+" with ")
			left, _ := strconv.Atoi(w.last(reason + ` with (\d+)`))
			return left
		}
		first.run(t, command, "COORDSVC_SERVER="+f.server)
		first.awaitText(t, "began s-0")
		second.run(t, command, "COORDSVC_SERVER="+f.server)
		assert.InDelta(t, 3600, secondsLeft(&first, "moved"), 60)
		second.awaitText(t, "began ")
		moved := second.last(`began (\S+)`)
		stays := map[string]string{"s-0": "s-1", "s-1": "s-0"}[moved]

		f.call("POST", "/v1/workloads/default/subscriptions/"+moved+"/pause", `{"reason":"r"}`, new(any))
		soon(t, "it has stopped", func() bool { return f.placement(moved).Phase == "free" })
		assert.Contains(t, *(*f.placement(moved).Runs)[0].Detail, "its step was cut by the default grace of 10")
		second.awaitText(t, "was cut")

		f.call("PUT", "/v1/workloads/default", `{"subscriptions":[],"report_within_seconds":1}`, new(any))
		soon(t, "the other is stalled", func() bool { return f.placement(stays).Stalled })
		f.call("POST", "/v1/peers/"+*f.placement(stays).Owner+"/directives", `{"type":"drain"}`, new(any))
		assert.InDelta(t, 85, secondsLeft(&first, "drained"), 30)
	})
}

func TestEveryPackageWarnsOfAStepThatSpins(t *testing.T) {
	t.Parallel()
	eachPackage(t, "spinning", func(t *testing.T, f *fleet, command []string) {
		var w output
		w.run(t, command, "COORDSVC_SERVER="+f.server)
		w.awaitText(t, "repeats without a pause or progress")
		f.restart("s")
		assert.Equal(t, 1, strings.Count(w.all(), "repeats without a pause or progress"))
	})
}
