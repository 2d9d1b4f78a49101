package app

import (
	"context"
	"time"

	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/rules/audit"
	"github.com/coordsvc/coordsvc/internal/state"
)

// auditedFile implements coordinator.TokenFile.
type auditedFile struct{ *auth.File }

// Entries implements coordinator.TokenFile.
func (f auditedFile) Entries() map[string]audit.TokenFileEntry {
	tokens := f.Tokens()
	entries := map[string]audit.TokenFileEntry{}
	for prints, e := range tokens.Fingerprinted() {
		c := credential("token", e.Principal)
		c.CreatedAt = timeText(e.CreatedAt)
		c.ExpiresAt = timeText(e.ExpiresAt)
		c.Fingerprint = prints.Secret
		entries[prints.ID] = audit.TokenFileEntry{Credential: c, AddedBy: e.Origin.Account, AddedOn: e.Origin.Host}
	}
	for _, a := range tokens.Accounts() {
		c := credential("service_account", a.Principal)
		c.BindToPod = a.BindToPod
		entries[auth.Fingerprint([]byte(a.Name))] = audit.TokenFileEntry{Credential: c}
	}
	for _, id := range tokens.Identities() {
		c := credential("identity", id.Principal)
		c.Claims = id.Conditions()
		c.TrustsEmail = id.TrustsEmail
		key := id.Key
		if _, taken := entries[key]; taken { // several entries may have the same claims with different scopes
			key += "-" + c.Scope
		}
		entries[key] = audit.TokenFileEntry{Credential: c}
	}
	return entries
}

func credential(kind string, p auth.Principal) state.Credential {
	return state.Credential{
		Kind: kind, Name: p.Name, Scope: string(p.Scope), Groups: p.Groups, Instances: p.Instances,
		GroupPatterns: p.GroupPatterns, RateLimit: p.RateLimitText(),
	}
}

func timeText(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339Nano)
}

// IssuerKeys implements issuers.KeyStore.
func (p *parts) IssuerKeys() (stored []byte, leads bool) {
	if !p.coordinator.Serves() {
		return nil, false
	}
	if record := p.coordinator.View().Secrets.Get(state.IssuerKeys); record != nil {
		stored = record.Secret
	}
	return stored, true
}

// StoreIssuerKeys implements issuers.KeyStore.
func (p *parts) StoreIssuerKeys(ctx context.Context, keys []byte) error {
	var record *state.Secret
	if keys != nil {
		record = &state.Secret{Secret: keys}
	}
	return p.coordinator.Change(ctx, func(d *state.Draft) error {
		d.PutSecret(state.IssuerKeys, record)
		return nil
	})
}
