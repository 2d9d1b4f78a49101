package main

import (
	"fmt"
	"slices"
	"strings"
)

// tier is what a make target runs.
type tier struct {
	name string
	// needs are names for scripts/install.
	needs string
	// inputs are Git's pathspecs of the files that only this tier tests in full. The gate and the core have none.
	inputs string
	stages []stage
}

// stage is one run of go test, or of make.
type stage struct {
	name string
	// target, if set, is a make target that runs in place of tests.
	target string
	// packages are patterns, and tags the build tags.
	packages, tags string
	// takes chooses among the tests of those packages.
	takes func(test) bool
	// env and flags are for go test.
	env, flags string
	race       bool
	// cached lets Go's test cache answer. That cache does not see what a child process reads.
	cached bool
	// repeat runs a failed test once more, alone. If it then passes, it is listed as unsteady.
	repeat bool
}

// sharedInputs can break every tier.
const sharedInputs = "go.mod Makefile scripts/install scripts/install.d " +
	"test/loopback test/program test/suite test/timed"

// isSlow is true for the tests that need no engine, and cost the gate more than they tell it.
func isSlow(t test) bool {
	return slices.Contains([]string{
		// Each of these sends thousands of requests, one after the other. Other tests make the same calls.
		"TestEvents_SearchStopsAtItsLimitAndResumes",
		"TestEnter_AllowsEveryCallThatOneEntryAllowsAndNoOther",
		"TestHeartbeat_CostDoesNotGrowWithTheFleet",
		"TestOrphans_FindsExactNameBeyondTheSearchLimit",
		"TestPage_CostDoesNotGrowWithTheTable",
		"TestPeers_SearchStopsAtItsLimitAndResumes",
		"TestServeHTTP_AMillionStrangersLeaveMemoryAndMetricsFlat",
		"TestServeHTTP_NoExtremeValueInAnyFieldBreaksTheService",
		// The gate or the core has a shorter form of these.
		"TestNextProbe_AlsoAfterThreeHours",
		"TestTheDemonstrationShowsEverything",
		"TestTroubleOfTwoHours",
		"TestWorkloadWaitEndsWithTheRolloutsVerdict",
		// These check only this program.
		"TestRunOnce",
		"TestRunUnderStress_CountsEveryFailure",
		"TestTiers_RunEveryTestAndTheGateRunsNoneTwice",
	}, t.name)
}

const rulePackages = "./internal/rules ./internal/rules/notify ./internal/rules/placement ./internal/rules/quota " +
	"./internal/failures ./internal/rules/choice ./internal/rules/health ./internal/model"

func isRule(t test) bool { return slices.Contains(strings.Fields(rulePackages), t.pkg) }

// canRace is false for the packages whose own code starts no goroutine. Of the simulation, it takes the seeds. The
// scenarios run the same goroutines.
func canRace(t test) bool {
	if isSimulation(t) {
		return strings.HasPrefix(t.name, "TestWhatever")
	}
	if t.pkg == "./test/sim/teams" { // a team's day takes minutes under the detector
		return t.name == "TestIncidents_EachFailurePagesOnce"
	}
	return !isRule(t) && t.pkg != "." && t.pkg != "./test/suite"
}

// growsWithSettings is true for the simulation's tests that SIM_SEEDS, SIM_MINUTES or TEAM_SEEDS make longer.
func growsWithSettings(t test) bool {
	return t.pkg == "./test/sim/teams" || isSimulation(t) && !strings.HasPrefix(t.name, "TestScenario")
}

// isTrouble is true for the simulation's scenarios of lasting faults, which cost as much as all its other tests.
func isTrouble(t test) bool { return isSimulation(t) && strings.HasPrefix(t.name, "TestTrouble") }

func isSimulation(t test) bool { return t.pkg == "./test/sim" }

func tagged(tag string) func(test) bool {
	return func(t test) bool { return slices.Contains(t.tags, tag) }
}

const compatNeeds = "postgresql redis-server openssl procps curl nodejs npm default-jdk-headless maven consul zookeeper " +
	"etcd kubernetes kubernetes-tools node python golangci-lint oasdiff apidiff japicmp " +
	"generators/python generators/typescript baseline"

func tiers() []tier {
	const (
		all     = "./..."
		engines = "postgresql pgbouncer rabbitmq rabbitmq-server redis-server maven default-jdk-headless openssl " +
			"procps curl haproxy nginx prometheus amqp-tools pika celery consul kafka zookeeper etcd kubernetes " +
			"eventsource"
		clients = "nodejs npm default-jdk-headless maven libpostgresql-jdbc-java openssl curl postgresql " +
			"haproxy procps consul node python newest-python eventsource generators/python generators/typescript " +
			"baseline"
		browser = "chromium-headless-shell curl consul nodejs npm issuer"
	)
	return []tier{
		{name: "quick", stages: []stage{
			{name: "rules", packages: rulePackages, takes: isRule, cached: true},
			{
				name: "unit", packages: all, cached: true, flags: "-p 3 -parallel 8",
				takes: func(t test) bool {
					return !isRule(t) && !isSlow(t) && !isTrouble(t) && !t.startsProcesses && !isLeftToCore(t)
				},
			},
		}},
		{name: "processes", stages: []stage{
			{
				name: "processes", packages: all, tags: "e2e", flags: "-p 4 -parallel 16",
				takes: func(t test) bool { return t.startsProcesses && !isSlow(t) && !isLeftToCore(t) },
			},
		}},
		core(),
		{
			name: "engines", needs: engines + " shellcheck actionlint",
			inputs: "internal/ledger internal/*bus/* internal/*elector/* internal/cluster internal/transport " +
				"test/conformance internal/app internal/auth/issuers deploy/haproxy.cfg deploy/observability " +
				"docs/details/proxies.md docs/run/replicas.md docs/integrate/buses.md " +
				"scripts .ci .github test/engine test/observability :(glob)test/e2e/*.go",
			stages: []stage{
				{name: "scripts", target: "lint-shell"},
				{
					name: "engines", packages: all, tags: "e2e,engines", takes: tagged("engines"),
					// With more at once, two cores starve the engines, and those miss their own heartbeats.
					race: true, repeat: true, flags: "-p 2 -parallel 6",
				},
				{
					name: "rabbitmq-3.10", packages: "./internal/amqpbus", tags: "engines", takes: tagged("engines"),
					repeat: true, env: "RABBITMQ_SERIES=3.10",
				},
			},
		},
		{
			name: "clients", needs: clients,
			inputs: "client clients internal/agent internal/cli/workercheck openapi.yaml deploy/examples " +
				"test/e2e/clients test/e2e/faults docs/integrate/frameworks.md docs/integrate/eventsource.md " +
				"docs/workers/go.md",
			stages: []stage{
				{name: "python", target: "lint-python"},
				{
					name: "clients", packages: all, tags: "clients", takes: tagged("clients"),
					repeat: true, flags: "-p 2 -parallel 10",
				},
			},
		},
		{
			name: "browser", needs: browser + " mkdocs python",
			inputs: "web internal/web internal/auth test/e2e/browser mkdocs.yml internal/tools/site",
			stages: []stage{
				{name: "site", target: "lint-site"},
				{
					name: "browser", packages: all, tags: "browser", takes: tagged("browser"),
					repeat: true, flags: "-parallel 8",
				},
			},
		},
		{
			name: "race", inputs: "internal/*.go client/*.go cmd test/sim",
			stages: []stage{
				{
					name: "race", packages: all, race: true, flags: "-p 3 -timeout 1h", env: "GORACE=atexit_sleep_ms=0",
					takes: func(t test) bool { return canRace(t) && !isSlow(t) },
				},
				{
					name: "slow", packages: all, tags: "e2e", env: "SIM_SEEDS=500 SIM_MINUTES=15 TEAM_SEEDS=500",
					flags: "-timeout 1h",
					takes: func(t test) bool { return isSlow(t) || growsWithSettings(t) },
				},
			},
		},
		{
			name: "compat", needs: compatNeeds,
			inputs: "openapi.yaml internal/state internal/ledger internal/telemetry internal/webhook/schema internal/tools " +
				"cmd internal/cli client clients deploy/helm testdata/released test/breaks test/e2e/compat* " +
				"test/e2e/testdata",
			stages: []stage{
				{name: "contract", target: "lint-contract"},
				compatStage(),
			},
		},
		{
			name: "timed", needs: engines + " " + clients + " " + browser,
			stages: []stage{{
				name: "timed", packages: all, tags: "e2e,engines,clients,browser,timed", env: "TIMED=yes",
				takes: func(t test) bool { return t.timed }, flags: "-p 1 -parallel 1 -timeout 2h",
			}},
		},
	}
}

func choose(names []string) (chosen []tier, err error) {
	all := tiers()
	for _, name := range names {
		i := slices.IndexFunc(all, func(t tier) bool { return t.name == name })
		if i < 0 {
			return nil, fmt.Errorf("there is no tier %q; give %s", name, tierNames(all))
		}
		chosen = append(chosen, all[i])
	}
	if len(chosen) == 0 {
		return nil, fmt.Errorf("give one or more of the tiers %s", tierNames(all))
	}
	return chosen, nil
}

func tierNames(all []tier) string {
	var names []string
	for _, t := range all {
		names = append(names, t.name)
	}
	return strings.Join(names, " ")
}
