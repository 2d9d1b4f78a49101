package auth

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// session is the content of a session cookie: the token's id, the time of the login, and the time of its last use.
type session struct {
	id          string
	began, used time.Time
	// nonce tells apart two logins in one second.
	nonce string
}

// name identifies the session in the store, without the token's id.
func (s session) name() string {
	sum := sha256.Sum256(fmt.Appendln(nil, s.id, s.began.Unix(), s.nonce))
	return base64.RawURLEncoding.EncodeToString(sum[:12])
}

func (s session) expires() time.Time { return s.began.Add(Absolute) }

func (s session) idle(now time.Time) bool { return !now.Before(s.used.Add(Idle)) }

const version = "1"

// sign encodes and signs the session as version.id.began.used.nonce.signature.
func (s session) sign(key []byte) string {
	text := strings.Join([]string{
		version, s.id, strconv.FormatInt(s.began.Unix(), 36), strconv.FormatInt(s.used.Unix(), 36), s.nonce,
	}, ".")
	return text + "." + signature(text, key)
}

func signature(text string, key []byte) string {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte("coordsvc session\x00" + text))
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
}

// maxSession limits the size of a cookie that is parsed.
const maxSession = 4 << 10

// readSession verifies and decodes a cookie that sign has written. It compares the signature first, and in constant
// time.
func readSession(value string, key []byte) (session, bool) {
	end := strings.LastIndexByte(value, '.')
	if end < 0 || len(value) > maxSession || len(key) == 0 ||
		!hmac.Equal([]byte(value[end+1:]), []byte(signature(value[:end], key))) {
		return session{}, false
	}
	parts := strings.Split(value[:end], ".")
	if len(parts) != 5 || parts[0] != version {
		return session{}, false
	}
	began, wrongBegan := strconv.ParseInt(parts[2], 36, 64)
	used, wrongUsed := strconv.ParseInt(parts[3], 36, 64)
	return session{parts[1], time.Unix(began, 0), time.Unix(used, 0), parts[4]}, wrongBegan == nil && wrongUsed == nil
}
