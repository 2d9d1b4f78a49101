package webhook

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestParseRetryAfter(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	for header, want := range map[string]time.Duration{
		"":                                0,
		"0":                               0,
		" 120 ":                           2 * time.Minute,
		"3601":                            time.Hour,
		"99999999999999999999":            time.Hour,
		"-5":                              0,
		"1.5":                             0,
		"soon":                            0,
		"Tue, 01 Dec 2026 12:00:30 GMT":   30 * time.Second,
		"Tue, 01 Dec 2026 11:00:00 GMT":   0,
		"Tue, 01 Dec 2099 12:00:00 GMT":   time.Hour,
		"Tuesday, 01-Dec-26 12:01:00 GMT": time.Minute,
	} {
		assert.Equal(t, want, parseRetryAfter(header, now, time.Hour), "Retry-After: %q", header)
	}
}
