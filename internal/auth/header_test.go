package auth

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestFromHeader_ABearerTokenIsReadFromItsHeader(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ header, want string }{
		{"Bearer abc", "abc"},
		{"bearer abc", "abc"},
		{"BEARER abc", "abc"},
		{"Bearer   abc", "abc"},
		{" Bearer abc\t", "abc"},
		{"Bearer a-._~+/9==", "a-._~+/9=="},
		{"", ""},
		{"abc", ""},
		{"Bearer", ""},
		{"Bearer ", ""},
		{"Bearer ==", ""},
		{"Bearer a=b", ""},
		{"Bearer a b", ""},
		{"Bearer a,b", ""},
		{"Bearer \tabc", ""},
		{"Bearer\tabc", ""},
		{"Bearer é", ""},
		{"Bearerabc", ""},
		{"Basic YTpi", ""},
		{"Bearer realm=\"x\"", ""},
		{"Bearer abc, Bearer def", ""},
		{"Bearer coordsvc_a_b\x00", ""},
	} {
		token, ok := FromHeader(c.header)
		assert.Equal(t, c.want, token, "%q", c.header)
		assert.Equal(t, c.want != "", ok, "%q", c.header)
	}
}

func TestFromHeader_ATokenOfOursGoesThroughAHeader(t *testing.T) {
	t.Parallel()
	token, _ := newToken()
	got, ok := FromHeader("Bearer " + token)
	assert.True(t, ok)
	assert.Equal(t, token, got)
}
