package auth

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestNewToken_TokensHaveTheirFormAndAreAllDifferent(t *testing.T) {
	t.Parallel()
	form := regexp.MustCompile(`^coordsvc_([0-9a-hjkmnp-tv-z]{8})_([0-9a-hjkmnp-tv-z]{52})$`)
	seen := map[string]bool{}
	for range 1000 {
		token, id := newToken()
		parts := form.FindStringSubmatch(token)
		if !assert.NotNil(t, parts, token) {
			return
		}
		assert.Equal(t, id, parts[1])
		assert.False(t, seen[parts[1]] || seen[parts[2]], "made up twice")
		seen[parts[1]], seen[parts[2]] = true, true
		got, ok := idOf(token)
		assert.True(t, ok)
		assert.Equal(t, id, got)
		assert.True(t, validID(id))
	}
}

func TestID_RejectsMalformedTokens(t *testing.T) {
	t.Parallel()
	token, _ := newToken()
	for _, text := range []string{
		"", "coordsvc_", token[1:], token[:len(token)-1], token + "0", strings.ToUpper(token),
		strings.Replace(token, "coordsvc_", "coordsvc-", 1),
		token[:len(prefix)+idLength] + "x" + token[len(prefix)+idLength+1:], strings.Repeat("x", 1<<16),
	} {
		_, ok := idOf(text)
		assert.False(t, ok, "%q", text)
	}
	for _, id := range []string{"", "1234567", "123456789", "1234567i", "1234567L", "1234567 "} {
		assert.False(t, validID(id), "%q", id)
	}
}
