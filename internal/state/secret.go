package state

// Secret is a random key that is stored, so that every leader uses the same one.
type Secret struct {
	Secret []byte `json:"secret"`
}

// Secrets is the table of shared random keys, keyed by name. No record is ever deleted.
type Secrets struct{ Table[Secret] }

// PutSecret writes a secret's record.
func (d *Draft) PutSecret(name string, s *Secret) { put(d, &d.Secrets.Table, name, s) }
