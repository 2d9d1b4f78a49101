//go:build e2e || clients

package tour_test

import (
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var update = flag.Bool("update", false, "write the commands' output into the pages, and take their pictures")

// page reads a file by its path in the repository.
func page(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, name))
	require.NoError(t, err)
	return string(text)
}

// play runs a page, after a script that provides what its reader has already. It skips a scene that needs a cluster.
func play(t *testing.T, name, before string) {
	t.Helper()
	playScenes(t, name, before, func(scene string) bool { return !needsCluster(scene) })
}

func needsCluster(scene string) bool { return strings.Contains(scene, "<!-- test: cluster ") }

func playScenes(t *testing.T, name, before string, takes func(scene string) bool) {
	t.Helper()
	var all sync.WaitGroup // they mostly wait
	for scene := range strings.SplitSeq(page(t, name), "<!-- test: anew -->") {
		if !takes(scene) {
			continue
		}
		all.Go(func() {
			t.Run("", func(t *testing.T) {
				term := openTerminal(t)
				term.must(before)
				if played := blockOrHiddenLine.ReplaceAllStringFunc(scene, term.follow); *update && played != scene {
					rewrite(t, name, scene, played)
				}
			})
		})
	}
	all.Wait()
}

var rewriting sync.Mutex

func rewrite(t *testing.T, name, old, played string) {
	t.Helper()
	rewriting.Lock()
	defer rewriting.Unlock()
	text := strings.Replace(page(t, name), old, played, 1)
	require.NoError(t, os.WriteFile(filepath.Join(root, name), []byte(text), 0o600))
}

var blockOrHiddenLine = regexp.MustCompile("(?ms)^```(\\w*)\n(.*?\n)```$|^<!-- test: (.*?) -->$")

// follow does what a piece of a page says, and returns it with the real output.
func (term *terminal) follow(piece string) string {
	found := blockOrHiddenLine.FindStringSubmatch(piece)
	language, code, hidden := found[1], found[2], found[3]
	switch {
	case hidden != "":
		term.must(hidden)
	case language == "sh":
		term.must(code)
	case language == "console":
		lines := []string{"```console"}
		for _, example := range strings.Split("\n"+code, "\n$ ")[1:] {
			command, shown, _ := strings.Cut(example, "\n")
			lines = append(lines, strings.TrimSpace("$ "+command+"\n"+term.show(command, shown)))
		}
		return strings.Join(append(lines, "```"), "\n")
	default:
		term.write("block", code)
	}
	return piece
}

var onlyReads = regexp.MustCompile(`^coordsvc (status|healthcheck|workers|workload (show|history|explain))\b`)

// show returns a command's output. It repeats one that only reads, because a state such as failing has several phases.
func (term *terminal) show(command, shown string) string {
	if strings.HasSuffix(command, "&") {
		term.must(command)
		return ""
	}
	for began := time.Now(); ; time.Sleep(time.Second) {
		printed, _ := term.run(command) // an error is part of the output
		switch {
		case slices.Equal(steady(shown), steady(printed)):
			return shown
		case *update:
			return printed
		case !onlyReads.MatchString(command) || time.Since(began) > patience/2:
			term.t.Fatalf("$ %s\n%s\nThe page has this instead. If it is out of date, run make manual.\n%s",
				command, printed, shown)
		}
	}
}

// varying matches what differs between two runs.
var varying = regexp.MustCompile(strings.Join([]string{
	`\d{4}-\d\d-\d\dT[\d:.]+Z`,
	`\b(\d+[hm])*[\d.]+(ms|µs|s)\b`,
	`\d{12,}|\b(wh|sil|orp|inc)_\w+`, // tokens and ids
	`(?m:\S+-\d+ +[1-9]\d*$)`,        // a step's count, and the process that saved it
	`\b(worker|replica)-\d\b|\breplacement-\w{8}\b`,
	`\b\d+ (records|s)\b`,
}, "|"))

// steady also leaves out the widths of columns, and the number of tries.
func steady(output string) (lines []string) {
	for line := range strings.Lines(strings.TrimSpace(varying.ReplaceAllString(output, "…"))) {
		lines = append(lines, strings.Join(strings.Fields(line), " "))
	}
	return slices.Compact(lines)
}
