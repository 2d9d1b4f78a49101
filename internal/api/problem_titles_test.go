package api

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// The contract promises one title for each type, so a rewording of messages must leave these.
func TestProblemTypesKeepTheirTitles(t *testing.T) {
	t.Parallel()
	titles := map[string]string{}
	for _, p := range ProblemTypes() {
		titles[p.Name] = p.Title
	}
	assert.Equal(t, map[string]string{
		"malformed-json":         "The body is not valid JSON",
		"wrong-type":             "A value has the wrong type",
		"bad-parameter":          "A parameter cannot be read",
		"unauthenticated":        "Credentials are needed",
		"forbidden":              "The token does not allow it",
		"cross-site":             "Cross-site requests are refused",
		"not-found":              "No such record",
		"no-such-path":           "No such path",
		"method-not-allowed":     "The method is not allowed",
		"peer-terminated":        "The drain is over and cannot be cancelled",
		"not-draining":           "There is no drain to cancel",
		"unmovable":              "The subscription cannot be moved",
		"not-placed":             "The peer chooses its own work",
		"not-stopping":           "The subscription is not stopping",
		"peer-leaving":           "The peer is leaving already",
		"claim-held":             "Another peer holds the claim",
		"subscription-served":    "A healthy peer serves the subscription",
		"held":                   "Claims must wait",
		"ended":                  "The record has already ended",
		"claimant-unfit":         "The claimant cannot take work over",
		"not-holder":             "Not, or no longer, the holder of the election",
		"plan-changed":           "The plan is out of date",
		"workload-changed":       "The workload has changed",
		"webhook-disabled":       "The webhook is disabled",
		"too-large":              "The body is too large",
		"unsupported-media-type": "The body must be JSON",
		"invalid":                "A value is out of its range",
		"limit-reached":          "A configured limit is reached",
		"internal":               "The service failed",
		"unavailable":            "The service is unavailable",
	}, titles)
}
