package sim

import "testing"

func TestTroubleInAGoodRollout(t *testing.T) {
	playEach(t, []expectation{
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
			figures{down: 12, failing: 54, oldLeft: 4},
		},
		{
			"half of the names fail",
			trouble{
				workers: 5, names: 20, scripts: scripts{deployment{}.script},
				fate: where(fails(1), func(a attempt) bool { return a.version == "new" && a.n%2 == 0 }),
			},
			figures{down: 12, failing: 54, oldLeft: 4},
		},
		{
			"it fails after 15 s",
			trouble{workers: 10, names: 40, scripts: scripts{deployment{}.script}, fate: badVersion(fails(15))},
			figures{lasts: 900, down: 105, failing: 136, oldLeft: 8},
		},
		{
			"it fails after 30 s",
			trouble{workers: 10, names: 40, scripts: scripts{deployment{}.script}, fate: badVersion(fails(30))},
			figures{lasts: 900, down: 210, failing: 241, oldLeft: 6},
		},
		{
			"it fails after 60 s",
			trouble{workers: 10, names: 40, scripts: scripts{deployment{}.script}, fate: badVersion(fails(60))},
			figures{lasts: 900, down: 360, failing: 331, oldLeft: 2},
		},
		{
			"beside hiccups",
			trouble{
				workers: 10, names: 100, scripts: scripts{deployment{}.script},
				fate: either(badVersion(fails(1)), hiccups(1000)),
			},
			figures{lasts: 500, down: 6, failing: 100, oldLeft: 6},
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
			"an old pod joins",
			trouble{
				workers: 5, names: 20, scripts: scripts{deployment{}.script, joins("old", 100)},
				fate: badVersion(fails(1)),
			},
			figures{lasts: 900, down: 7, failing: 54, oldLeft: 5},
		},
		{
			"pods are ready after 10 s",
			trouble{
				workers: 10, names: 40, scripts: scripts{deployment{minReady: 10}.script},
				fate: badVersion(fails(1)),
			},
			figures{lasts: 900, down: 7, failing: 34, oldLeft: 8},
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
			figures{lasts: 900, down: 7, failing: 143, oldLeft: 5},
		},
	})
}
