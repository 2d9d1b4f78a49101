//go:build clients

package faults

import (
	"math/rand/v2"
	"syscall"
	"time"

	"github.com/coordsvc/coordsvc/test/loopback"
)

// workerFault hits one worker that has work.
type workerFault struct {
	row string
	// placedOnly faults do not apply to a candidate.
	placedOnly bool
	// ofLink faults do not apply to a worker on the direct route.
	ofLink  bool
	promise func(group string) promise
	play    func(s *slot, rng *rand.Rand)
}

// unnoticed is the promise for a fault that must not stop any handler. Balancing may move one meanwhile, and the fault
// may delay the next owner's answer by one heartbeat.
func unnoticed(string) promise { return promise{gap: heartbeatTimeout / 3, steady: true} }

// orderly is the promise for a handover.
func orderly(string) promise { return promise{gap: time.Second} }

// silent is the promise for a worker that stops sending, without closing its connection.
func silent(group string) promise {
	return promise{gap: map[string]time.Duration{
		continuing: heartbeatTimeout, stopping: heartbeatTimeout + stopMargin, election: lease,
	}[group]}
}

// crashed is the promise for a worker that dies. Only with continue does its broken connection move the work.
func crashed(group string) promise {
	if group == continuing {
		return promise{gap: disconnectTimeout}
	}
	return silent(group)
}

// replaced is the promise for a crash with a restart under the same id. The wait for a cut-off worker starts again.
func replaced(group string) promise { return promise{gap: crashed(group).gap + disconnectTimeout} }

// deaf is the promise for a worker whose requests still arrive. A candidate can renew its lease for a while longer.
func deaf(group string) promise {
	if group == election {
		return promise{gap: lease + lease/2}
	}
	return silent(group)
}

var terminate = workerFault{row: "a worker gets SIGTERM", promise: orderly, play: func(s *slot, rng *rand.Rand) {
	s.end(syscall.SIGTERM)
	oneOf(rng, s.startNew, s.startAgain)()
}}

var workerFaults = []workerFault{
	terminate,
	{row: "an operator drains a worker", placedOnly: true, promise: orderly, play: func(s *slot, _ *rand.Rand) {
		s.endBy(func() {
			s.w.must("POST", "/v1/peers/"+s.id+"/directives?group="+s.group, object{"type": "drain"}, nil)
		})
		s.startNew()
	}},
	{row: "a new version is rolled out", placedOnly: true, promise: orderly, play: rollOut},
	{row: "a subscription is paused and resumed", placedOnly: true, promise: orderly, play: pause},
	{row: "a member is changed, removed and added", placedOnly: true, promise: orderly, play: editMember},
	{row: "an operator moves a subscription", placedOnly: true, promise: orderly, play: move},
	{row: "an operator cordons a worker", placedOnly: true, promise: orderly, play: func(s *slot, _ *rand.Rand) {
		path := "/v1/peers/" + s.id + "/cordon?group=" + s.group
		s.w.must("PUT", path, nil, nil)
		hold(4 * time.Second)
		s.w.must("DELETE", path, nil, nil)
	}},
	{row: "a worker is killed", promise: crashed, play: func(s *slot, _ *rand.Rand) {
		s.suffer(func() { s.end(syscall.SIGKILL) })
		hold(5 * time.Second)
		s.startNew()
	}},
	{row: "a worker is killed, and restarts under its id", promise: replaced, play: func(s *slot, rng *rand.Rand) {
		s.suffer(func() { s.end(syscall.SIGKILL) })
		hold(oneOf(rng, 0, time.Second))
		s.startAgain()
	}},
	{row: "a second process takes a worker's id", promise: replaced, play: func(s *slot, rng *rand.Rand) {
		first := s.process
		first.suffer(func() {
			s.startAgain()
			hold(7 * time.Second)
			first.end(oneOf(rng, syscall.SIGTERM, syscall.SIGKILL))
		})
	}},
	{
		row: "a worker is frozen for 3 s", promise: func(string) promise { return promise{3 * time.Second, true} },
		play: func(s *slot, _ *rand.Rand) { s.freeze(3 * time.Second) },
	},
	{row: "a worker is frozen for 13 or 20 s", promise: silent, play: func(s *slot, rng *rand.Rand) {
		s.freeze(oneOf(rng, 13*time.Second, 20*time.Second))
	}},
	{row: "a worker's link is slow", ofLink: true, promise: unnoticed, play: func(s *slot, rng *rand.Rand) {
		delay := oneOf(rng, 100*time.Millisecond, 300*time.Millisecond)
		disturb(s.links, func(p *loopback.Proxy) { p.Delay(delay) }, 8*time.Second)
	}},
	{row: "a worker's link is reset for up to 2 s", ofLink: true, promise: unnoticed, play: resetLinks},
	cutOff("a worker's link refuses for 9 or 22 s", silent, (*loopback.Proxy).Refuse, 22),
	cutOff("a worker's link stalls for 9 or 22 s", silent, (*loopback.Proxy).Cut, 22),
	cutOff("a worker's answers are lost for 9 or 33 s", deaf, (*loopback.Proxy).LoseAnswers, 33),
}

func resetLinks(s *slot, rng *rand.Rand) {
	s.suffer(func() {
		disturb(s.links, (*loopback.Proxy).Refuse, oneOf(rng, time.Second/5, time.Second, 2*time.Second))
	})
	hold(disconnectTimeout)
}

// cutOff breaks a worker's links, for less than its timeout or for the given seconds.
func cutOff(row string, promised func(string) promise, fault func(*loopback.Proxy), longSeconds int) workerFault {
	return workerFault{row: row, ofLink: true, promise: promised, play: func(s *slot, rng *rand.Rand) {
		lasts := time.Duration(oneOf(rng, 9, longSeconds)) * time.Second
		s.suffer(func() { disturb(s.links, fault, lasts) })
	}}
}

func disturb(links []*loopback.Proxy, fault func(*loopback.Proxy), d time.Duration) {
	for _, link := range links {
		fault(link)
	}
	hold(d)
	for _, link := range links {
		link.Restore()
	}
}

// rollOut replaces all workers of a slot's group. Either each new one starts first, or each old one stops first.
func rollOut(first *slot, rng *rand.Rand) {
	surge := oneOf(rng, true, false)
	for _, s := range first.w.slots[first.group] {
		old := s.process
		if !surge {
			old.end(syscall.SIGTERM)
		}
		s.version++
		s.startNew()
		s.awaitJoin()
		old.end(syscall.SIGTERM)
	}
}

func pause(s *slot, rng *rand.Rand) {
	w := s.w
	paused := oneOf(rng, worksOf(s.group)...)
	began := w.now()
	w.must("POST", paused.path()+"/pause", object{"reason": "a test"}, nil)
	hold(oneOf(rng, 0, 100*time.Millisecond, 4*time.Second))
	w.must("POST", paused.path()+"/resume", nil, nil)
	w.edit(func(h *history) { h.pauses[paused] = append(h.pauses[paused], span{began, w.now()}) })
}

func editMember(s *slot, rng *rand.Rand) {
	w := s.w
	edited := work{s.group, member}
	w.must("PUT", edited.path(), object{"config": rng.Int32()}, nil)
	hold(oneOf(rng, 0, time.Second))
	began := w.now()
	w.must("PATCH", "/v1/workloads/"+s.group+"/subscriptions", object{"remove": []string{member}}, nil)
	hold(oneOf(rng, 0, 100*time.Millisecond, 4*time.Second))
	w.must("PUT", edited.path(), object{"config": rng.Int32()}, nil)
	w.edit(func(h *history) { h.pauses[edited] = append(h.pauses[edited], span{began, w.now()}) })
}

func move(s *slot, rng *rand.Rand) {
	s.w.must("POST", oneOf(rng, worksOf(s.group)...).path()+"/move", nil, nil)
}

func oneOf[T any](rng *rand.Rand, choices ...T) T { return choices[rng.IntN(len(choices))] }
