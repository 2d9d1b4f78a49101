package sim

import "testing"

func TestTroubleWithTightCapacity(t *testing.T) {
	playEach(t, []expectation{
		{
			"an outage",
			trouble{workers: 4, names: 24, capacity: 6, fate: outage(0, 100)},
			figures{ends: 100, down: 106, runs: 6, even: 6},
		},
		{
			"a machine is lost",
			trouble{workers: 4, names: 24, capacity: 7, dies: lostAt(0, func(m int) bool { return m == 0 })},
			figures{ends: 3, down: 3, even: 31},
		},
		{
			"survivors would be overloaded",
			trouble{workers: 4, names: 24, capacity: 7, dies: overloadAbove(7)},
			figures{ends: 3, down: 3, even: 31},
		},
		{
			"a machine is bad",
			trouble{workers: 4, names: 24, capacity: 8, fate: badMachines(1, forEver)},
			figures{lasts: 360, down: 4},
		},
		{
			"a machine keeps crashing",
			trouble{workers: 4, names: 24, capacity: 8, dies: crashingMachine(40), newIDs: true},
			figures{lasts: 360, down: 6},
		},
		{
			"poison",
			trouble{workers: 4, names: 24, capacity: 7, sick: 1, fate: poison(1)},
			figures{lasts: 360, down: 6},
		},
		{
			"a good rollout",
			trouble{workers: 4, names: 24, capacity: 6, scripts: scripts{deployment{}.script}},
			figures{ends: 120, down: 1},
		},
		{
			"an outage in a good rollout",
			trouble{workers: 4, names: 24, capacity: 6, scripts: scripts{deployment{}.script}, fate: outage(35, 95)},
			figures{ends: 130, down: 66},
		},
		{
			"a bad version",
			trouble{
				workers: 5, names: 20, capacity: 5, scripts: scripts{deployment{}.script},
				fate: badVersion(fails(1)),
			},
			figures{lasts: 360, down: 19, failing: 60, oldLeft: 4},
		},
		{
			"a bad version, and the old workers are full",
			trouble{
				workers: 5, names: 20, capacity: 4, scripts: scripts{deployment{}.script},
				fate: badVersion(fails(1)),
			},
			figures{lasts: 360, down: 330, failing: 66, oldLeft: 4},
		},
	})
}

func TestTroubleWithOneOrTwoWorkers(t *testing.T) {
	playEach(t, []expectation{
		{
			"one: an outage",
			trouble{workers: 1, names: 8, fate: outage(0, 100)},
			figures{ends: 100, down: 106, runs: 6},
		},
		{
			"one: a tenant is broken",
			trouble{workers: 1, names: 8, sick: 1, fate: brokenTenants(1, 0)},
			figures{lasts: 360},
		},
		{
			"one: a good rollout",
			trouble{workers: 1, names: 8, scripts: scripts{deployment{}.script}},
			figures{ends: 30, down: 1},
		},
		{
			"one: a bad version",
			trouble{workers: 1, names: 8, scripts: scripts{deployment{}.script}, fate: badVersion(fails(1))},
			figures{lasts: 360, down: 330, failing: 54},
		},
		{
			"one: a version that crashes",
			trouble{workers: 1, names: 8, scripts: scripts{deployment{}.script}, fate: badVersion(crashes(2))},
			figures{lasts: 360, down: 330, failing: 58},
		},
		{
			"two: both are lost",
			trouble{workers: 2, names: 8, dies: lostAt(0, func(int) bool { return true })},
			figures{ends: 3, down: 2},
		},
		{
			"two: one keeps crashing",
			trouble{workers: 2, names: 8, dies: crashingMachine(40), newIDs: true},
			figures{lasts: 360, down: 6},
		},
		{
			"two: one is bad",
			trouble{workers: 2, names: 8, fate: badMachines(1, forEver)},
			figures{lasts: 360, down: 4},
		},
		{
			"two: poison",
			trouble{workers: 2, names: 8, sick: 1, fate: poison(1)},
			figures{lasts: 360, down: 12},
		},
		{
			"two: slow poison",
			trouble{workers: 2, names: 8, sick: 1, fate: poison(20)},
			figures{lasts: 360, down: 12},
		},
		{
			"two: an outage in a good rollout",
			trouble{workers: 2, names: 8, scripts: scripts{deployment{}.script}, fate: outage(35, 50)},
			figures{ends: 70, down: 20},
		},
		{
			"two: a bad version",
			trouble{workers: 2, names: 8, scripts: scripts{deployment{}.script}, fate: badVersion(fails(1))},
			figures{lasts: 360, down: 22, failing: 61, oldLeft: 1},
		},
		{
			"two: a version that crashes",
			trouble{workers: 2, names: 8, scripts: scripts{deployment{}.script}, fate: badVersion(crashes(2))},
			figures{lasts: 360, down: 34, failing: 68, oldLeft: 1},
		},
	})
}
