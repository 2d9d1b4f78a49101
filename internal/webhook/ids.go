package webhook

import (
	"crypto/rand"
	"encoding/base32"
	"encoding/binary"
	"strings"
	"time"
)

const idPrefix = "wh_"

// newWebhookID makes an id that sorts by the time of registration.
func newWebhookID(now time.Time) string { return idPrefix + timedID(now) }

// newSilenceID makes an id that sorts by the time of creation.
func newSilenceID(now time.Time) string { return "sil_" + timedID(now) }

func timedID(now time.Time) string {
	var raw [16]byte
	binary.BigEndian.PutUint64(raw[:8], uint64(now.UnixMilli())<<16)
	_, _ = rand.Read(raw[6:]) // never fails, see crypto/rand
	return encodeID(raw[:])
}

func newTestEventID() string {
	var raw [16]byte
	_, _ = rand.Read(raw[:]) // never fails, see crypto/rand
	return "evt_test_" + encodeID(raw[:])
}

// encodeID uses the base32hex alphabet, which keeps the ids' sort order.
func encodeID(raw []byte) string {
	return strings.ToLower(base32.HexEncoding.WithPadding(base32.NoPadding).EncodeToString(raw))
}
