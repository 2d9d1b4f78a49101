package cluster

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
)

func statusOf(identity, run string) Status {
	return Status{Identity: identity, Run: run, URL: "http://" + run, ReplicaURL: "http://" + run, SentAt: time.Now()}
}

func names(views []model.ReplicaView) (list []string) {
	for _, v := range views {
		list = append(list, v.Identity)
	}
	return list
}

func TestReceive_ListsAReplicaUntilItsReportsStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRegistry(statusOf("b", "1"), slog.New(slog.DiscardHandler))
		assert.Equal(t, 2, r.receive(statusOf("a", "2")).Replicas)
		assert.Equal(t, 3, r.receive(statusOf("c", "3")).Replicas)
		assert.Equal(t, []string{"a", "b", "c"}, names(r.Views()))
		assert.Equal(t, 3, r.Count())
		time.Sleep(replicaTimeout)
		r.receive(statusOf("c", "3"))
		time.Sleep(time.Second)
		assert.Equal(t, []string{"b", "c"}, names(r.Views()))
		r.reset()
		assert.Equal(t, []string{"b"}, names(r.Views()))
	})
}

// process is a replica that reports to a leader's registry.
type process struct{ *registry }

func newProcess(identity, run string) process {
	return process{newRegistry(statusOf(identity, run), slog.New(slog.DiscardHandler))}
}

// report lets each of them report once a second, for a time.
func report(d time.Duration, leader process, all ...process) {
	for range d / statusEvery {
		time.Sleep(statusEvery)
		synctest.Wait()
		for _, p := range all {
			status := p.self
			_, status.Barred = p.barred()
			p.recordReply(leader.receive(status))
		}
	}
}

func TestNotAdmitted_OnlyTheLaterOfTwoLivingTwins(t *testing.T) {
	for _, identity := range []string{"leader", "standby"} {
		synctest.Test(t, func(t *testing.T) {
			leader, standby := newProcess("leader", "1"), newProcess("standby", "2")
			first := map[string]process{"leader": leader, "standby": standby}[identity]
			report(time.Second, leader, leader, standby)
			twin := newProcess(identity, "3")
			for range 60 {
				report(time.Second, leader, twin, leader, standby)
				assert.NotEmpty(t, twin.admissionProblem())
			}
			assert.Contains(t, twin.admissionProblem(), "--cluster")
			assert.Empty(t, first.admissionProblem())
			assert.True(t, twin.HasDuplicate())
			assert.True(t, first.HasDuplicate())

			restarted, next := newProcess(identity, "4"), newProcess("next leader", "5")
			report(time.Second, next, twin, restarted)
			assert.Contains(t, twin.admissionProblem(), "--cluster", "although it was the first to report")
			assert.Empty(t, restarted.admissionProblem())
			report(2*replicaTimeout, next, twin)
			assert.Empty(t, twin.admissionProblem(), "the other installation is gone")
			assert.False(t, twin.HasDuplicate())
		})
	}
}

func TestNotAdmitted_ARestartIsNoTwin(t *testing.T) {
	for address, wait := range map[string]time.Duration{"http://2": 0, "http://3": rivalWindow} {
		synctest.Test(t, func(t *testing.T) {
			leader, successor := newProcess("leader", "1"), newProcess("standby", "3")
			successor.self.ReplicaURL = address
			report(time.Second, leader, newProcess("standby", "2"))
			report(wait, leader, successor)
			assert.Contains(t, successor.admissionProblem(), "starting")
			assert.False(t, successor.HasDuplicate())
			report(time.Second, leader, successor)
			assert.Empty(t, successor.admissionProblem())
		})
	}
}

func TestNotAdmitted_ARestartBesideABarredTwinIsNotBarred(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leader, first := newProcess("leader", "1"), newProcess("standby", "2")
		twin, restarted := newProcess("standby", "3"), newProcess("standby", "4")
		report(3*time.Second, leader, first, twin)
		report(rivalWindow+time.Second, leader, restarted, twin)
		assert.Empty(t, restarted.admissionProblem())
		assert.Contains(t, twin.admissionProblem(), "--cluster")
	})
}

func TestBarFromElections_ABarOutlastsAnOutageOfTheStore(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		r.recordReply(statusReply{Contested: true, Rival: true})
		r.losesStore()
		r.pass(time.Minute)
		assert.Contains(t, r.admissionProblem(), "--cluster")
		r.elector.setHealth(nil)
		r.pass(replicaTimeout + time.Second)
		assert.NotContains(t, r.admissionProblem(), "--cluster")
	})
}
