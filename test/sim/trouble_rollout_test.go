package sim

import "testing"

func TestTroubleInAGoodRollout(t *testing.T) {
	playEach(t, []expectation{
		{
			"an outage of 6 s",
			trouble{workers: 3, names: 12, scripts: scripts{deployment{}.script}, fate: outage(35, 41)},
			figures{ends: 90, down: 8},
		},
		{
			"an outage of 120 s",
			trouble{workers: 5, names: 20, scripts: scripts{deployment{}.script}, fate: outage(35, 155)},
			figures{ends: 155, down: 134, runs: 14, even: 30},
		},
		{
			"an outage, and a new name",
			trouble{workers: 10, names: 40, scripts: scripts{deployment{}.script, addsName}, fate: outage(35, 155)},
			figures{lasts: 500, down: 133},
		},
		{
			"an outage with timeouts",
			trouble{workers: 10, names: 40, scripts: scripts{deployment{}.script}, fate: timeouts(50, 350, 40)},
			figures{lasts: 600, down: 83},
		},
		{
			"half of all starts fail",
			trouble{workers: 5, names: 20, scripts: scripts{deployment{}.script}, fate: flakyStarts(20, 140)},
			figures{ends: 150, down: 17, even: 5},
		},
		{
			"a tenant was broken before",
			trouble{
				workers: 3, names: 12, sick: 1, scripts: scripts{deployment{from: 20}.script},
				fate: brokenTenants(1, 0),
			},
			figures{ends: 110},
		},
		{
			"a tenant breaks",
			trouble{
				workers: 5, names: 20, sick: 1, scripts: scripts{deployment{}.script}, fate: brokenTenants(1, 45),
			},
			figures{ends: 150},
		},
		{
			"a tenant breaks, and the old workers are full",
			trouble{
				workers: 5, names: 20, sick: 1, capacity: 4, scripts: scripts{deployment{}.script},
				fate: brokenTenants(1, 45),
			},
			figures{lasts: 300},
		},
		{
			"a tenant times out",
			trouble{
				workers: 10, names: 40, sick: 1, scripts: scripts{deployment{minReady: 35}.script},
				fate: timeouts(50, forEver, 1),
			},
			figures{lasts: 600},
		},
		{
			"a tenant times out as fast as pods are replaced",
			trouble{
				workers: 5, names: 10, sick: 1, scripts: scripts{deployment{}.script}, fate: timeouts(50, forEver, 1),
			},
			figures{lasts: 400},
		},
		{
			"pollers fail every 200 s",
			trouble{workers: 10, names: 40, scripts: scripts{deployment{}.script}, fate: hiccups(200)},
			figures{lasts: 900, down: 3},
		},
		{
			"a broken tenant, and hiccups",
			trouble{
				workers: 10, names: 100, sick: 1, scripts: scripts{deployment{from: 20}.script},
				fate: either(brokenTenants(1, 0), hiccups(1000)),
			},
			figures{lasts: 500},
		},
		{
			"old workers get SIGKILL",
			trouble{workers: 6, names: 60, scripts: scripts{deployment{kills: true}.script}},
			figures{ends: 190},
		},
		{
			"it is undone",
			trouble{workers: 6, names: 24, scripts: scripts{deployment{until: 100}.script, undo(100)}},
			figures{lasts: 300},
		},
		{"a canary", trouble{workers: 5, names: 24, scripts: scripts{joins("new", 0)}}, figures{ends: 1, even: 121}},
		{
			"a canary, and an outage of 1 s",
			trouble{workers: 20, names: 100, scripts: scripts{joins("new", 0)}, fate: outage(10, 11)},
			figures{ends: 11, down: 1, even: 109},
		},
		{
			"each pod has its own label",
			trouble{workers: 3, names: 30, scripts: scripts{joins("a", 0), joins("b", 5)}},
			figures{ends: 5, even: 123},
		},
	})
}

func TestTroubleWithABadVersion(t *testing.T) {
	playEach(t, []expectation{
		{
			"all names fail",
			trouble{workers: 5, names: 20, scripts: scripts{deployment{}.script}, fate: badVersion(fails(1))},
			figures{down: 24, failing: 54, oldLeft: 4},
		},
		{
			"half of the names fail",
			trouble{
				workers: 5, names: 20, scripts: scripts{deployment{}.script},
				fate: where(fails(1), func(a attempt) bool { return a.version == "new" && a.n%2 == 0 }),
			},
			figures{down: 24, failing: 54, oldLeft: 4},
		},
		{
			"it crashes with work",
			trouble{workers: 5, names: 20, scripts: scripts{deployment{}.script}, fate: badVersion(crashes(2))},
			figures{down: 48, failing: 63, oldLeft: 4},
		},
		{
			"a fifth of the names kill it",
			trouble{
				workers: 5, names: 20, scripts: scripts{deployment{}.script},
				fate: where(crashes(2), func(a attempt) bool { return a.version == "new" && a.n%5 == 0 }),
			},
			figures{down: 48, failing: 125, oldLeft: 2},
		},
		{
			"old workers get SIGKILL",
			trouble{
				workers: 5, names: 20, scripts: scripts{deployment{kills: true}.script}, fate: badVersion(fails(1)),
			},
			figures{down: 26, failing: 55, oldLeft: 4},
		},
		{
			"it fails after 15 s",
			trouble{workers: 10, names: 40, scripts: scripts{deployment{}.script}, fate: badVersion(fails(15))},
			figures{lasts: 900, down: 105, failing: 123, oldLeft: 8},
		},
		{
			"it fails after 30 s",
			trouble{workers: 10, names: 40, scripts: scripts{deployment{}.script}, fate: badVersion(fails(30))},
			figures{lasts: 900, down: 210, failing: 197, oldLeft: 7},
		},
		{
			"it fails after 60 s",
			trouble{workers: 10, names: 40, scripts: scripts{deployment{}.script}, fate: badVersion(fails(60))},
			figures{lasts: 900, down: 250, failing: 331, oldLeft: 5},
		},
		{
			"it crashes after 20 s",
			trouble{workers: 10, names: 40, scripts: scripts{deployment{}.script}, fate: badVersion(crashes(20))},
			figures{lasts: 900, down: 241, failing: 150, oldLeft: 8},
		},
		{
			"beside hiccups",
			trouble{
				workers: 10, names: 100, scripts: scripts{deployment{}.script},
				fate: either(badVersion(fails(1)), hiccups(1000)),
			},
			figures{lasts: 500, down: 20, failing: 100, oldLeft: 6},
		},
		{
			"beside hiccups and a broken tenant",
			trouble{
				workers: 10, names: 100, scripts: scripts{deployment{from: 20}.script},
				fate: either(badVersion(fails(1)), brokenTenants(1, 0), hiccups(1000)), sick: 1,
			},
			figures{lasts: 500, down: 12, failing: 74, oldLeft: 9},
		},
		{
			"beside pollers that fail every 200 s",
			trouble{
				workers: 5, names: 10, scripts: scripts{deployment{from: 250}.script},
				fate: either(badVersion(fails(1)), hiccups(200)),
			},
			figures{lasts: 320, down: 10, failing: 311, oldLeft: 3},
		},
		{
			"an old pod joins",
			trouble{
				workers: 5, names: 20, scripts: scripts{deployment{}.script, joins("old", 100)},
				fate: badVersion(fails(1)),
			},
			figures{lasts: 900, down: 14, failing: 54, oldLeft: 5},
		},
		{
			"pods are ready after 10 s",
			trouble{
				workers: 10, names: 40, scripts: scripts{deployment{minReady: 10}.script},
				fate: badVersion(fails(1)),
			},
			figures{lasts: 900, down: 14, failing: 34, oldLeft: 8},
		},
		{
			"it breaks when two old pods are left",
			trouble{
				workers: 10, names: 40, scripts: scripts{deployment{minReady: 10}.script},
				fate: where(fails(1), func(a attempt) bool { return a.version == "new" && a.now >= 87 }),
			},
			figures{lasts: 130, down: 10, failing: 108, oldLeft: 1},
		},
		{
			"all pods are replaced at once",
			trouble{workers: 3, names: 12, scripts: scripts{replace(3)}, fate: badVersion(fails(1))},
			figures{lasts: 300, down: 300, failing: 28, oldLeft: 0},
		},
		{
			"a lone pod stops, and then starts",
			trouble{workers: 1, names: 4, scripts: scripts{stopThenStart}, fate: badVersion(fails(1))},
			figures{lasts: 200, down: 200, failing: 37, oldLeft: 0},
		},
		{
			"a canary",
			trouble{workers: 5, names: 24, scripts: scripts{joins("new", 0)}, fate: badVersion(fails(1))},
			figures{lasts: 900, down: 14, failing: 143, oldLeft: 5},
		},
		{
			"it is repaired",
			trouble{
				workers: 3, names: 12, scripts: scripts{deployment{}.script},
				fate: where(fails(1), func(a attempt) bool { return a.version == "new" && a.now < 100 }),
			},
			figures{ends: 100, down: 4, even: 66, failing: 54},
		},
	})
}
