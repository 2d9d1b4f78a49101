package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/client/rest"
)

func TestTerminalRender_FitsTheWidthAndLosesNoFact(t *testing.T) {
	now := time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)
	rows := table{
		{
			"SUBSCRIPTION", state.heading("STATE"), "WORKER", "BEHIND", instant.heading("SINCE"),
			remark.heading("NOTE"), lastError.heading("ERROR"),
		},
		{"tenant-1", "served", "orders-7d9f8b6c5d-x2k4p", "", "2027-01-01T09:00:00Z", "", ""},
		{
			"店舗-2", "failing", "orders-7d9f8b6c5d-m9q7z", "", "2027-01-04T11:55:00Z",
			"timeout; waits until 2027-01-04T12:00:30Z", `2027-01-04T11:59:50Z "no route"`,
		},
	}
	for width, want := range map[int]string{
		120: `
SUBSCRIPTION  STATE    WORKER                   BEHIND  SINCE   NOTE                    ERROR
店舗-2        failing  orders-7d9f8b6c5d-m9q7z  -       5m ago  timeout; waits for 30s  10s ago "no route"
tenant-1      served   orders-7d9f8b6c5d-x2k4p  -       3d ago  -                       -
`,
		48: `
SUBSCRIPTION  STATE    WORKER             SINCE
店舗-2        failing  orders-7…5d-m9q7z  5m ago
  timeout; waits for 30s; error: 10s ago "no
  route"
tenant-1      served   orders-7…5d-x2k4p  3d ago
`,
	} {
		assert.Equal(t, want[1:], (&terminal{width: width, now: now}).render(rows))
	}
	for width := 24; width < 110; width++ {
		for line := range strings.Lines((&terminal{width: width, now: now}).render(rows)) {
			assert.LessOrEqual(t, widthOf(strings.TrimSuffix(line, "\n")), width, line)
		}
	}
}

func TestTerminalRender_KeepsTheTimesInAUsersValue(t *testing.T) {
	now := time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)
	rows := table{{
		verbatim.heading("VALUE"), remark.heading("NOTE"),
	}, {"since 2027-01-04T11:55:00Z", "until 2027-01-04T11:55:00Z"}}
	assert.Equal(t, "VALUE                       NOTE\nsince 2027-01-04T11:55:00Z  until 5m ago\n",
		(&terminal{width: 80, now: now}).render(rows))
}

func TestTerminalRender_ColoursOnlyStates(t *testing.T) {
	rows := table{{
		"GROUP", state.heading("HEALTH"),
	}, {"down", "down"}, {"\x1b[2J", "fine"}}
	assert.Equal(t, "GROUP      HEALTH\ndown       \x1b[31mdown\x1b[0m\n\"\\x1b[2J\"  \x1b[32mfine\x1b[0m\n",
		(&terminal{width: 80, colour: true}).render(rows))
}

func TestTerminalHelp_WrapsAllButTheExamples(t *testing.T) {
	const help = `Move a subscription to another worker, and pin it there until it
loses that worker.

Examples:
  coordsvc workload move orders stock --to orders-2 --wait --wait-timeout 1m
  alert_after: 30s   # how long a subscription may go without a worker

Flags:
      --to string   the id of the next owner, which coordsvc otherwise chooses
      --wait-timeout duration   how long to wait before exiting with 5
`
	assert.Equal(t, `Move a subscription to another worker, and pin it there
until it loses that worker.

Examples:
  coordsvc workload move orders stock --to orders-2 --wait --wait-timeout 1m
  alert_after: 30s   # how long a subscription may go without a worker

Flags:
      --to string   the id of the next owner, which coordsvc
                    otherwise chooses
      --wait-timeout duration
          how long to wait before exiting with 5
`, (&terminal{width: 60}).help(help))
}

func TestJoinLines_UnquotesOnlyTextThatIsHarmlessWithoutItsLineBreaks(t *testing.T) {
	for text, want := range map[string]string{
		"no such table\n\tat db.go:7\n": "failed: no such table at db.go:7",
		"first\n\x1b[2Jsecond":          `failed: "first\n\x1b[2Jsecond"`,
		`a "quoted" word`:               `failed: a "quoted" word`,
	} {
		assert.Equal(t, want, joinLines("failed: "+printable(text)))
	}
}

func TestTroubleFirst_PutsWorkThatWaitsAheadOfHandovers(t *testing.T) {
	heading := []any{state.heading("STATE")}
	assert.Equal(t, table{heading, {"failing"}, {"without a worker"}, {"handing over"}, {"running"}},
		troubleFirst(table{heading, {"running"}, {"handing over"}, {"without a worker"}, {"failing"}}))
}

func TestWithoutWorkerFirst_PutsDrainsLast(t *testing.T) {
	draining := orphan{value: rest.Orphan{Cause: "draining"}}
	terminated := orphan{value: rest.Orphan{Cause: "terminated"}}
	assert.Equal(t, []orphan{terminated, draining}, withoutWorkerFirst([]orphan{draining, terminated}))
}
