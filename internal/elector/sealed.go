package elector

import (
	"context"
	"encoding/base64"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coordsvc/coordsvc/internal/state/seal"
)

const (
	sealedPrefix = "sealed:"
	sealedName   = "leader"
)

// sealedLock wraps a Lock, and encrypts the secret in it with which the replicas sign forwarded requests.
type sealedLock struct {
	Lock

	keys      func() seal.Keys
	announced atomic.Pointer[announcement]
	// opened caches the last decrypted secret. A Lock may return the same ciphertext for a whole session, even after
	// its key was removed.
	opened atomic.Pointer[decryptedSecret]
}

type decryptedSecret struct{ sealed, secret string }

// announcement is the holder that was last written to the lock, with the ID of the key that encrypted its secret.
type announcement struct {
	session, key string
	holder       Holder
}

// Take implements Lock. It stores no secret yet, because this replica's key may turn out to be wrong, and followers
// ignore a leader that is still loading.
func (l *sealedLock) Take(ctx context.Context, h Holder) (string, bool, error) {
	h.Secret = ""
	return l.Lock.Take(ctx, h)
}

// Announce implements Lock.
func (l *sealedLock) Announce(ctx context.Context, session string, h Holder) error {
	keys := l.keys()
	stored := h
	if keys.ID() != seal.None {
		stored.Secret = sealedPrefix + base64.RawURLEncoding.EncodeToString(keys.Seal(sealedName, []byte(h.Secret)))
	}
	err := l.Lock.Announce(ctx, session, stored)
	if err == nil {
		l.announced.Store(&announcement{session, keys.ID(), h})
	}
	return err
}

// Renew implements Lock. After a key rotation it also re-encrypts the secret, so that the old key can be removed during
// a term.
func (l *sealedLock) Renew(ctx context.Context, session string) error {
	if err := l.Lock.Renew(ctx, session); err != nil {
		return err
	}
	if a := l.announced.Load(); a != nil && a.session == session && a.key != l.keys().ID() {
		return l.Announce(ctx, session, a.holder)
	}
	return nil
}

// Read implements Lock.
func (l *sealedLock) Read(ctx context.Context, index uint64, wait time.Duration) (LockState, error) {
	seen, err := l.Lock.Read(ctx, index, wait)
	text, sealed := strings.CutPrefix(seen.Holder.Secret, sealedPrefix)
	if err != nil || !sealed || seen.Session == "" {
		return seen, err
	}
	if known := l.opened.Load(); known != nil && known.sealed == text {
		seen.Holder.Secret = known.secret
		return seen, nil
	}
	secret, err := base64.RawURLEncoding.DecodeString(text)
	if err == nil {
		secret, err = l.keys().Open(sealedName, secret)
	}
	if err != nil {
		return LockState{}, fmt.Errorf("read the secret of the leader %q: %w", seen.Holder.Identity, err)
	}
	seen.Holder.Secret = string(secret)
	l.opened.Store(&decryptedSecret{text, seen.Holder.Secret})
	return seen, nil
}
