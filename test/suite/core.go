package main

import (
	"os"
	"slices"
	"strings"
)

// coreTests are a sample of the tiers engines, browser and clients. Each has its package and its name.
func coreTests() []string {
	return []string{
		// Three replicas on Consul and RabbitMQ.
		"./test/e2e TestHeartbeatsAndShutdownsComeInAnywhereAndShowEverywhere",
		"./test/e2e TestAHandoffMovesLeadership",
		"./test/e2e TestNobodySeesTheLeaderGo",

		"./internal/ledger/postgres TestConformance",

		// A walk through the pages, and one page that updates itself.
		"./test/e2e/browser TestEveryRealPageIsAccessible",
		"./test/e2e/browser TestAnOrphanAppearsIsClaimedAndGoes",

		// The last two also run their package's linter and compiler.
		"./test/e2e/clients TestThePythonPackagePassesItsOwnTests",
		"./test/e2e/clients TestTheTypeScriptPackagePassesItsOwnTests",
		"./test/e2e/clients TestTheJavaPackagesPassTheirLintersAndTests",

		// It fails if a test of this list has been renamed.
		"./test/suite TestTiers_RunEveryTestAndTheGateRunsNoneTwice",
	}
}

// concurrentPackages share memory between goroutines, and their tests need no engine to show that.
const concurrentPackages = "./client ./internal/agent ./internal/app ./internal/auth/... ./internal/bus " +
	"./internal/cluster ./internal/coordinator ./internal/elector ./internal/ledger ./internal/ledger/file " +
	"./internal/monitor/... ./internal/state ./internal/transport/... ./internal/webhook ./internal/api " +
	"./internal/query ./internal/telemetry"

// racesInCore is false for the scenarios that take over 15 seconds with the race detector. Shorter tests run the same
// goroutines, and the tier race runs these too.
func racesInCore(t test) bool {
	hasPrefix := func(prefix string) bool { return strings.HasPrefix(t.name, prefix) }
	return !isSlow(t) && !slices.ContainsFunc([]string{
		"TestJudgeRollout_", "TestRollouts_OfWorkers", "TestCoordinator_KeepsNothing", "TestMay_EveryToken",
		"TestNextAlarm_AThousand", "TestCanWarnPeople_", "TestNext_ARollout",
	}, hasPrefix)
}

// isLeftToCore is true for a test of the gate that core repeats with the race detector, if core is going to run too.
func isLeftToCore(t test) bool {
	inConcurrent := slices.ContainsFunc(strings.Fields(concurrentPackages), func(pattern string) bool {
		tree, isTree := strings.CutSuffix(pattern, "/...")
		return t.pkg == tree || isTree && strings.HasPrefix(t.pkg, tree+"/")
	})
	return inConcurrent && racesInCore(t) && len(t.tags) == 0 && os.Getenv("CORE_FOLLOWS") == "yes"
}

// core is what CI runs after the gate and the linters, whatever has changed. Other tiers have its tests too.
func core() tier {
	return tier{
		name: "core", needs: compatNeeds + " pgbouncer rabbitmq chromium-headless-shell newest-python",
		stages: []stage{
			{
				name: "troubles", packages: "./test/sim", cached: true,
				takes: func(t test) bool { return isTrouble(t) && !isSlow(t) },
			},
			{
				name: "race", packages: concurrentPackages, race: true, flags: "-p 3", env: "GORACE=atexit_sleep_ms=0",
				takes: racesInCore,
			},
			{
				name: "sample", packages: "./...", tags: "e2e,engines,clients,browser,compat",
				takes:  func(t test) bool { return slices.Contains(coreTests(), t.pkg+" "+t.name) },
				repeat: true, flags: "-p 3 -parallel 6",
			},
			compatStage(),
		},
	}
}

func compatStage() stage {
	return stage{
		name: "compat", packages: "./...", tags: "e2e,engines,compat", takes: tagged("compat"),
		repeat: true, flags: "-parallel 8",
	}
}
