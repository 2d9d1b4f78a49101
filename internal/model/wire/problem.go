package wire

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"net/http"
)

// WriteProblem writes an RFC 9457 problem response. It is for requests that are rejected before they reach a handler of
// the API.
func WriteProblem(w http.ResponseWriter, status int, kind, title, detail string) {
	w.Header().Set("Content-Type", "application/problem+json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	problem := map[string]any{"type": kind, "title": title, "status": status, "detail": detail}
	_ = json.MarshalWrite(w, problem, json.Deterministic(true),
		jsontext.AllowInvalidUTF8(true)) // the caller may be gone
}
