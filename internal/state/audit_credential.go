package state

// Credential is a copy of an entry of the token file, which the audit log keeps to detect changes. It is never used for
// authentication.
type Credential struct {
	// Kind is token, service_account or identity.
	Kind          string   `json:"kind"`
	Name          string   `json:"name"`
	Scope         string   `json:"scope"`
	Groups        []string `json:"groups,omitempty"`
	GroupPatterns []string `json:"group_patterns,omitempty"`
	Instances     []string `json:"instances,omitempty"`
	Claims        []string `json:"claims,omitempty"`
	BindToPod     bool     `json:"bind_to_pod,omitempty"`
	TrustsEmail   bool     `json:"trust_email,omitempty"`
	RateLimit     string   `json:"rate_limit,omitempty"`
	// CreatedAt and ExpiresAt are strings, because the token file may have times beyond the year 9999, which time.Time
	// cannot encode as JSON.
	CreatedAt string `json:"created_at,omitempty"`
	ExpiresAt string `json:"expires_at,omitempty"`
	// Fingerprint changes with the token's secret.
	Fingerprint string `json:"fingerprint,omitempty"`
}

// Credentials is the table of the token file's entries.
type Credentials struct{ Table[*Credential] }

func newCredentials() Credentials {
	return Credentials{newTable[Credential](extensionPrefix+"credential", timesStay)}
}

// PutCredential writes an entry. If c is nil, it deletes the record.
func (d *Draft) PutCredential(key string, c *Credential) { put(d, &d.Credentials.Table, key, c) }
