package app_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var (
	testSeries = regexp.MustCompile(`series: '(coordsvc_\w+)\{(.*)\}', values: '(.*)'`)
	label      = regexp.MustCompile(`(\w+)="[^"]*"`)
	needsAFile = regexp.MustCompile(`part="(tokens|keys)"`)
	zeroValues = regexp.MustCompile(`(^| )0[x+]`)
)

// A rule that compares a series with 0, or takes its increase, never fires if the service omits that 0. So each series
// that is 0 in the rules' tests must be one that a quiet service exports.
func TestMetrics_TheTestsOfTheAlertsInventNoSeries(t *testing.T) {
	lines := strings.Split(exported(t), "\n")
	tests, err := os.ReadFile(observability + "prometheus/coordsvc_test.yaml")
	require.NoError(t, err)
	found := testSeries.FindAllStringSubmatch(string(tests), -1)
	require.Greater(t, len(found), 100)
	for _, series := range found {
		var wanted []string
		for _, pair := range label.FindAllStringSubmatch(series[2], -1) {
			if !slices.Contains([]string{"job", "namespace", "instance", "group", "subscription"}, pair[1]) {
				wanted = append(wanted, pair[0])
			}
		}
		isIt := func(line string) bool {
			return (strings.HasPrefix(line, series[1]+"{") || strings.HasPrefix(line, series[1]+" ")) &&
				!slices.ContainsFunc(wanted, func(pair string) bool { return !strings.Contains(line, pair) }) &&
				(!strings.Contains(line, "group=") || strings.Contains(line, `group="quiet"`) || series[1] == lagSeries)
		}
		if zeroValues.MatchString(series[3]) && !needsAFile.MatchString(series[2]) {
			assert.True(t, slices.ContainsFunc(lines, isIt), "the service does not export %s%v", series[1], wanted)
		}
	}
}

// lagSeries exists only for a subscription whose worker reports its lag.
const lagSeries = "coordsvc_subscription_behind_seconds"
