package state

// Secret is a key that is stored, so that every leader uses the same one.
type Secret struct {
	Secret []byte `json:"secret"`
}

// SessionKey names the secret that signs the dashboard's sessions.
const SessionKey = "sessions"

// IssuerKeys names the record with the public keys of the issuers of tokens.
const IssuerKeys = "issuers"

// Secrets is the table of shared keys, keyed by name.
type Secrets struct{ Table[*Secret] }

func newSecrets() Secrets {
	t := Secrets{newTable[Secret]("secret", timesStay)}
	// The records of a newer version's families are loaded here too, without content. They must not be written back.
	encryptIf(&t.Table, func(s *Secret) bool { return len(s.Secret) > 0 })
	return t
}

// PutSecret writes a secret's record. If s is nil, it deletes the record.
func (d *Draft) PutSecret(name string, s *Secret) { put(d, &d.Secrets.Table, name, s) }
