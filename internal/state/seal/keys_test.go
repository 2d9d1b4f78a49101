package seal

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"
)

// These bytes have + and / in base64.
func keyOf(n byte) []byte { return bytes.Repeat([]byte{0xfb, 0xff, n, 0xfe}, keyBytes/4) }

func line(n byte) string { return base64.StdEncoding.EncodeToString(keyOf(n)) + "\n" }

func parse(t *testing.T, text string) Keys {
	t.Helper()
	k, err := Parse([]byte(text))
	require.NoError(t, err)
	return k
}

func TestParse_ReadsAKeyAsPeopleSaveIt(t *testing.T) {
	t.Parallel()
	wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(line(1))
	require.NoError(t, err)
	bare := strings.TrimSpace(line(1))
	for _, text := range []string{
		bare, bare + "\r\n", "\ufeff" + bare, wide, "# of March\n\n  " + bare + " # new\n",
		base64.RawURLEncoding.EncodeToString(keyOf(1)), strings.ToUpper(hex.EncodeToString(keyOf(1))),
	} {
		assert.Equal(t, parse(t, line(1)).IDs(), parse(t, text).IDs(), "%q", text)
	}
}

func TestParse_NamesTheCauseAndQuotesNothing(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"":                            "holds no key",
		"# soon\n":                    "holds no key",
		line(1) + "my secret phrase!": "line 2 is no key in base64",
		string(keyOf(1)):              "line 1 is no key in base64",
		"c2VjcmV0c2VjcmV0c2VjcmV0":    "line 1 has a key of 18 bytes, not 32",
	} {
		_, err := Parse([]byte(text))
		require.ErrorContains(t, err, want)
		assert.NotRegexp(t, "phrase|c2Vj", err.Error())
	}
}

func TestOpen_NeedsTheKeyTheNameAndEveryByte(t *testing.T) {
	t.Parallel()
	old := parse(t, line(1))
	sealed := old.Seal("a", []byte("canary"))
	assert.NotContains(t, string(sealed), "canary")
	assert.NotEqual(t, sealed, old.Seal("a", []byte("canary")))
	for _, text := range []string{line(1), line(2) + line(1), "none\n" + line(1)} {
		plain, err := parse(t, text).Open("a", sealed)
		require.NoError(t, err)
		assert.Equal(t, "canary", string(plain))
	}
	for _, lacking := range []Keys{{}, parse(t, line(2)), parse(t, "none")} {
		_, err := lacking.Open("a", sealed)
		require.ErrorIs(t, err, ErrKey)
		require.ErrorContains(t, err, old.ID())
	}
	_, err := old.Open("b", sealed)
	require.Error(t, err)
	for i := len(magic); i < len(sealed); i++ {
		changed := bytes.Clone(sealed)
		changed[i]++
		_, err := old.Open("a", changed)
		require.Error(t, err, i)
	}
	assert.Equal(t, "plain", string(parse(t, "None\n"+line(1)).Seal("a", []byte("plain"))))
}

func FuzzParseAndOpen(f *testing.F) {
	f.Add([]byte("none\n"+line(1)), []byte(magic+"12345678"))
	f.Fuzz(func(t *testing.T, content, value []byte) {
		k, err := Parse(content)
		if err != nil || k.ID() == None {
			_, _ = k.Open("a", value)
			return
		}
		plain, err := k.Open("a", k.Seal("a", value))
		require.NoError(t, err)
		assert.Equal(t, string(value), string(plain))
	})
}
