package auth

import (
	"bytes"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestVerify_RefusesATokenFromItsExpiryOn(t *testing.T) {
	path := newFile(t)
	end := start.Add(30 * 24 * time.Hour)
	token, err := Append(path,
		Entry{Principal: Principal{Name: "ann", Scope: Operator}, CreatedAt: start, ExpiresAt: end})
	require.NoError(t, err)
	id, _ := ID(token)
	var log bytes.Buffer
	now := start
	logger := slog.New(slog.NewTextHandler(&log, nil))
	f, err := Open(Options{Path: path, Now: func() time.Time { return now }, Logger: logger})
	require.NoError(t, err)
	for _, c := range []struct {
		at            time.Time
		valid         bool
		soon, expired int
	}{{start, true, 0, 0}, {end.Add(-1), true, 1, 0}, {end, false, 1, 1}, {end.Add(1), false, 1, 1}} {
		now = c.at
		_, verified := f.Verify(token)
		_, inSession := f.Lookup(id)
		onBus := f.AuthorizeBrokerUser("ann", "g", "w") == nil
		assert.Equal(t, []bool{c.valid, c.valid, c.valid}, []bool{verified, inSession, onBus}, c.at)
		f.warnOfExpiries()
		assert.Equal(t, c.soon, strings.Count(log.String(), "token expires soon"), c.at)
		assert.Equal(t, c.expired, strings.Count(log.String(), "token has expired"), c.at)
	}
	_, err = Append(path, Entry{Principal: Principal{Name: "ann", Scope: Operator}, ExpiresAt: end.Add(time.Hour)})
	require.NoError(t, err)
	f.poll()
	assert.NoError(t, f.AuthorizeBrokerUser("ann", "g", "w"), "a name is in force while one of its tokens is")
}

func TestLoad_ReadsExpiryAndRateLimitAsPeopleTypeThem(t *testing.T) {
	day := time.Date(2027, 1, 31, 0, 0, 0, 0, time.UTC)
	for line, want := range map[string]any{
		"expires_at: 2027-01-31": day, "expires_at: '2027-01-31T01:00:00+01:00'": day,
		"expires_at: 31.1.2027": "expires_at must be a date", "expires_at:": "expires_at has no value",
		"expires_at: 0001-01-01": "expires_at must be a date",
		"rate_limit: 1_000":      1000, "rate_limit: Off": Unlimited, "rate_limit: 0": Unlimited,
		"rate_limit: -1": "rate_limit must be a number", "rate_limit: 10/s": "rate_limit must be a number",
	} {
		path := newFile(t)
		_, err := appendToken(path, "ann", Viewer, nil, nil, start)
		require.NoError(t, err)
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(path, append(text, "    "+line+"\n"...), 0o600))
		tokens, err := Load(path)
		if fault, isFault := want.(string); isFault {
			require.ErrorContains(t, err, fault, line)
			continue
		}
		require.NoError(t, err, line)
		e := tokens.Entries()[0]
		assert.Contains(t, []any{e.ExpiresAt.UTC(), e.RateLimit}, want, line)
	}
}
