package model

import "encoding/json"

// Author records who requested a change, from where, and with which action.
type Author struct {
	// By and Scope are the name and the scope of the caller's token. Both are "" without a token file.
	By      string `json:"by,omitempty"`
	Scope   string `json:"scope,omitempty"`
	Address string `json:"address"`
	Via     Via    `json:"via"`
	// UserAgent is the User-Agent header, which is not verified.
	UserAgent string `json:"user_agent,omitempty"`
	// Action names the operation, such as "peer.drain". The API and the dashboard use the same names.
	Action string `json:"action"`
	// Team has the groups that the author may change.
	Team Team `json:"-"`
}

// Via is the interface through which a change was made.
type Via string

// The values of Via. The commands use the API, except that a restore and a copy write to the store, and `token new`
// writes to the token file.
const (
	ViaAPI       Via = "api"
	ViaDashboard Via = "dashboard"
	ViaStore     Via = "store"
	ViaFile      Via = "file"
)

// Change is what happened to one object. Before and After are JSON objects with the fields that differ. Before is nil
// for a new object, and After for a deleted one.
type Change struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
	// Label says which object it is, if Name is only an id.
	Label  string          `json:"label,omitempty"`
	Before json.RawMessage `json:"before,omitempty"`
	After  json.RawMessage `json:"after,omitempty"`
	// Partial is true if a long list or all fields were left out.
	Partial bool `json:"partial,omitempty"`
}
