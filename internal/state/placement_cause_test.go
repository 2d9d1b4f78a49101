package state

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTextKind_IgnoresTheNameAndNumbersButNotAStatus(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		ofA, ofB string
		equal    bool
	}{
		{"connection refused", "connection refused", true},
		{"a is locked", "b-17 is locked", true},
		{"401 from https://a.example/api", "401 from https://b-17.example/api", true},
		{"read 10.0.0.1:43210: reset", "read 10.0.12.200:5000: reset", true},
		{"2026-03-14T03:00:01.250Z FATAL: no table", "2026-03-14T03:00:09.125Z FATAL: no table", true},
		{"partition 1 is away", "partition 17 is away", true},
		{"got 401.", "got 503.", false},
		{"connection refused", "password expired", false},
		{"", "x", false},
	} {
		assert.Equal(t, tc.equal, ErrorFingerprint(tc.ofA, "a") == ErrorFingerprint(tc.ofB, "b-17"), tc.ofA)
	}
}
