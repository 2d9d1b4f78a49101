package sim

import "testing"

// With -v, these tests print their figures.

func TestTroubleOfTwoHours(t *testing.T) {
	playEach(t, []expectation{
		{
			"an outage of 2 h",
			trouble{workers: 3, names: 24, fate: outage(0, 7200)},
			figures{ends: 7200, down: 7205, runs: 5, even: 5},
		},
	})
}

func TestTroubleThatAllWorkersShare(t *testing.T) {
	playEach(t, []expectation{
		{
			"an outage of 300 s",
			trouble{workers: 3, names: 24, fate: outage(0, 300)},
			figures{ends: 300, down: 305, runs: 5, even: 13},
		},
		{
			"an outage of 67 s",
			trouble{workers: 3, names: 12, fate: outage(0, 67)},
			figures{ends: 67, down: 71, runs: 4, even: 4},
		},
		{
			"an outage, one name",
			trouble{workers: 2, names: 1, fate: outage(0, 300)},
			figures{ends: 300, down: 316, runs: 16, even: 16},
		},
		{
			"a pod joins in an outage of 10 s",
			trouble{workers: 3, names: 24, fate: outage(0, 10), scripts: scripts{joins("old", 7)}},
			figures{ends: 10, down: 10},
		},
		{
			"a pod joins in an outage of 100 s",
			trouble{workers: 3, names: 60, fate: outage(0, 100), scripts: scripts{joins("old", 90)}},
			figures{ends: 100, down: 104, runs: 4, even: 20},
		},
		{
			"an outage with timeouts",
			trouble{workers: 3, names: 24, fate: timeouts(0, 300, 24), scripts: scripts{joins("old", 100)}},
			figures{ends: 300, down: 85, runs: 25, even: 40},
		},
		{
			"three workers exit for 300 s",
			trouble{workers: 3, names: 24, dies: allExit},
			figures{ends: 300, down: 297, runs: 12, even: 36},
		},
		{
			"a lone worker exits for 300 s",
			trouble{workers: 1, names: 64, dies: allExit},
			figures{ends: 300, down: 301, runs: 26, even: 26},
		},
		{
			"workers with work exit for 40 s",
			trouble{workers: 6, names: 6, fate: where(crashes(1), func(a attempt) bool { return a.now < 40 })},
			figures{ends: 40, down: 40},
		},
		{
			"a gateway limits logins",
			trouble{workers: 3, names: 20, fate: gateway()},
			figures{ends: 1, down: 20, runs: 20, even: 50},
		},
		{
			"pollers fail every 200 s",
			trouble{
				workers: 3, names: 6,
				fate: where(fails(0), func(a attempt) bool { return a.now-max(a.began, 0) >= 200 }),
			},
			figures{down: 18},
		},
		{
			"ten tenants are broken, and a pod joins",
			trouble{workers: 2, names: 40, sick: 10, fate: brokenTenants(10, 0), scripts: scripts{joins("old", 60)}},
			figures{ends: 60, even: 31},
		},
	})
}

func TestTroubleWithMachines(t *testing.T) {
	playEach(t, []expectation{
		{
			"a zone is lost and replaced",
			trouble{workers: 9, names: 36, newIDs: true, dies: lostAt(0, func(m int) bool { return m < 3 })},
			figures{ends: 3, down: 3, even: 33},
		},
		{
			"a pod joins every 15 s",
			trouble{workers: 1, names: 24, scripts: scripts{joins("old", 0, 15, 30, 45, 60)}},
			figures{ends: 60, even: 31},
		},
		{
			"three of six new pods are lost",
			trouble{
				workers: 3, names: 36, newIDs: true, scripts: scripts{joins("old", 0, 0, 0, 0, 0, 0)},
				dies: lostAt(120, func(m int) bool { return m > 106 }),
			},
			figures{ends: 123, down: 3, even: 72},
		},
		{
			"two of five machines are bad",
			trouble{workers: 5, names: 20, fate: badMachines(2, forEver)},
			figures{down: 4},
		},
		{
			"eight of 24 machines are bad",
			trouble{workers: 24, names: 96, fate: badMachines(8, forEver)},
			figures{lasts: 300, down: 4},
		},
		{
			"two machines are bad for 300 s",
			trouble{workers: 5, names: 20, fate: badMachines(2, 300)},
			figures{ends: 300, down: 2, even: 166},
		},
		{
			"half of the names fail on two machines",
			trouble{
				workers: 5, names: 20,
				fate: where(fails(1), func(a attempt) bool { return a.machine < 2 && a.n%2 == 0 }),
			},
			figures{down: 5},
		},
		{
			"one name, and a bad machine",
			trouble{workers: 2, names: 1, fate: badMachines(1, forEver)},
			figures{down: 2},
		},
		{"a machine keeps crashing", trouble{workers: 3, names: 12, dies: crashingMachine(2)}, figures{down: 2}},
		{
			"the same, under new ids",
			trouble{workers: 3, names: 12, dies: crashingMachine(2), newIDs: true},
			figures{down: 3},
		},
		{
			"the same, every 40 s",
			trouble{workers: 3, names: 12, dies: crashingMachine(40), newIDs: true},
			figures{down: 3},
		},
		{
			"a machine is lost every 2 min",
			trouble{workers: 3, names: 12, dies: crashingMachine(118)},
			figures{down: 2},
		},
		{
			"a lone worker is killed six times",
			trouble{
				workers: 1, names: 8, dies: func(p *process, now float64) bool { return now < 220 && age(p) >= 38 },
			},
			figures{ends: 220, down: 16},
		},
	})
}

func TestTroubleWithPoison(t *testing.T) {
	playEach(t, []expectation{
		{"on a lone worker", trouble{workers: 1, names: 4, sick: 1, fate: poison(1)}, figures{down: 40}},
		{"on a lone worker, many names", trouble{workers: 1, names: 64, sick: 1, fate: poison(1)}, figures{down: 79}},
		{"on three workers", trouble{workers: 3, names: 24, sick: 1, fate: poison(1)}, figures{down: 14}},
		{"on ten workers", trouble{workers: 10, names: 100, sick: 1, fate: poison(1), newIDs: true}, figures{down: 6}},
		{"after 20 s on a lone worker", trouble{workers: 1, names: 8, sick: 1, fate: poison(20)}, figures{down: 124}},
		{"after 31 s on a lone worker", trouble{workers: 1, names: 8, sick: 1, fate: poison(31)}, figures{down: 290}},
		{"after 100 s on a lone worker", trouble{workers: 1, names: 8, sick: 1, fate: poison(100)}, figures{down: 93}},
		{
			"after 100 s on three workers",
			trouble{workers: 3, names: 24, sick: 1, fate: poison(100)},
			figures{down: 12},
		},
	})
}
