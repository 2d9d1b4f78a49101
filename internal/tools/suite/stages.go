package main

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
)

// stage is one run of go test.
type stage struct {
	name string
	// dir is the module, from the root of the repository.
	dir string
	// packages are patterns. A package in except is left to another stage.
	packages, except []string
	// tag is the build tag of its tests, if they have one.
	tag   string
	flags []string
	race  bool
	// repeat runs a failed test once more, alone. Such tests depend on other processes and on the machine's load.
	repeat bool
	// background stages have no time limits. They run beside the others, with the lowest priority.
	background bool
	// besideNext stages start together with the following one.
	besideNext bool
}

func stages() []stage {
	// TestTheCoreIsPure checks that these start no goroutine.
	pure := []string{"./internal/model", "./internal/rules"}
	sim := []string{"./test/sim"}
	// If you move one of these to another package, add that to the stage "scale".
	// They send thousands of requests, one after the other. Other tests run the same calls with the race detector.
	scale := "^(" + strings.Join([]string{
		"TestEvents_SearchStopsAtItsLimitAndResumes",
		"TestHeartbeat_CostDoesNotGrowWithTheFleet",
		"TestOrphans_FindsExactNameBeyondTheSearchLimit",
		"TestPage_CostDoesNotGrowWithTheTable",
		"TestPeers_SearchStopsAtItsLimitAndResumes",
		"TestServeHTTP_AMillionStrangersLeaveMemoryAndMetricsFlat",
		"TestServeHTTP_NoExtremeValueInAnyFieldBreaksTheService",
	}, "|") + ")$"
	const buses = "^TestEveryBusCarriesTheLibraryAndSurvivesItsFaults$"
	return []stage{
		{
			name: "scale", flags: []string{"-run", scale},
			packages: []string{"./internal/api", "./internal/app", "./internal/coordinator"},
		},
		// It waits for two minutes. Among the shuffled tests of the next stage, it could start last.
		{
			name: "buses", besideNext: true, repeat: true, tag: "e2e", flags: []string{"-run", buses},
			packages: []string{"./test/e2e"},
		},
		// The program under test is another process, so the race detector would watch only the tests.
		{
			name: "e2e", repeat: true, tag: "e2e", flags: []string{"-p", "3", "-parallel", "9", "-skip", buses},
			packages: []string{"./test/e2e", "./test/e2e/faults", "./test/e2e/tour"},
		},
		// The browser keeps two cores busy. Beside it, the workers of the stage "e2e" would run much longer.
		{
			name: "browser", repeat: true, tag: "e2e", flags: []string{"-parallel", "6"},
			packages: []string{"./test/e2e/browser"},
		},
		// Some of these measure how long a handover takes, so they have a stage of their own.
		{
			name: "clients", repeat: true, tag: "e2e", flags: []string{"-parallel", "12"},
			packages: []string{"./test/e2e/clients"},
		},
		// The stages with the race detector come late, so that they compile in the idle time of the others.
		// These wait more than they work, each for engines of its own.
		{
			name: "integration", race: true, repeat: true, tag: "integration", flags: []string{"-p", "4"},
			packages: []string{
				"./internal/amqpbus", "./internal/ledger/postgres", "./internal/consulelector", "./internal/kafkabus",
				"./internal/ledger/kubernetes", "./test/observability", "./internal/ledger/consul",
				"./internal/redisbus", "./test/engine",
			},
		},
		// Each package uses at most one core, and some wait.
		{
			name: "unit", race: true, flags: []string{"-p", "3", "-skip", scale},
			packages: []string{"./..."}, except: slices.Concat(pure, sim),
		},
		{name: "java", besideNext: true, packages: []string{"./test/e2e/java"}, tag: "e2e"},
		{name: "compat", packages: []string{"./test/e2e/compat"}, tag: "e2e"},
		// The race detector makes a seed ten times slower, so this stage runs fewer.
		{name: "sim-race", background: true, race: true, packages: sim},
		{name: "lint", background: true, packages: []string{"./test/lint"}, tag: "lint"},
		{name: "pure", background: true, packages: pure},
		{name: "tools", background: true, dir: "internal/tools", packages: []string{"./..."}},
		{name: "sim", background: true, packages: sim},
	}
}

func choose(names []string) ([]stage, error) {
	all := stages()
	if len(names) == 0 {
		return all, nil
	}
	var chosen []stage
	for _, name := range names {
		i := slices.IndexFunc(all, func(s stage) bool { return s.name == name })
		if i < 0 {
			return nil, fmt.Errorf("there is no stage %q", name)
		}
		chosen = append(chosen, all[i])
	}
	return chosen, nil
}

// listPackages expands the patterns, and drops the exceptions.
func (s stage) listPackages() ([]string, error) {
	if len(s.except) == 0 {
		return s.packages, nil
	}
	all, err := goList(s.packages...)
	if err != nil {
		return nil, err
	}
	except, err := goList(s.except...)
	return slices.DeleteFunc(all, func(pkg string) bool { return slices.Contains(except, pkg) }), err
}

// hasRaceDetector is false on Linux without a C compiler.
func hasRaceDetector() bool {
	_, err := goList("-race", "errors")
	return err == nil
}

func goList(args ...string) ([]string, error) {
	out, err := exec.Command("go", append([]string{"list", "-e"}, args...)...).Output() //nolint:gosec,noctx // the stages are ours; ends with this program
	if err != nil {
		return nil, fmt.Errorf("go list %s: %w", strings.Join(args, " "), err)
	}
	return strings.Fields(string(out)), nil
}
