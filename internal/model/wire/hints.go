package wire

import (
	"bytes"
	"encoding/json/jsontext"
	"strings"
	"unicode/utf8"
)

// The JSON parser only says what is wrong at which byte. The functions in this file add a hint on how to fix it.

// syntaxHint returns a hint to append to a syntax error at the given offset.
func syntaxHint(data []byte, offset int64) string {
	body := bytes.TrimSpace(data)
	switch {
	case !utf8.Valid(data):
		return "; send the body in UTF-8 (in PowerShell, add charset=utf-8 to -ContentType)"
	case bytes.HasPrefix(body, []byte("[object ")):
		return "; pass the object through JSON.stringify"
	case bytes.HasPrefix(body, []byte("--")), bytes.ContainsRune(body, '=') && !bytes.ContainsAny(body, "{["):
		return "; the body is a form, so encode it as JSON instead"
	case bytes.HasPrefix(body, []byte("'")):
		return "; the shell has removed or kept quotes, so send the body from a file (curl -d @file)"
	case int(offset) >= len(data):
		return ""
	}
	return "; write the body with a JSON library, or in a shell with jq"
}

// typeHint returns a hint to append to the error about a value of the wrong type. The pointer is "" for the whole
// body.
func typeHint(at jsontext.Pointer, want, got jsontext.Kind) string {
	switch key := at.LastToken(); {
	case at == "" && got == '"':
		return "; it is encoded as JSON twice, so encode it only once"
	case at == "" && got == '[':
		return `; send one object, and several heartbeats as {"heartbeats": […]} to /v1/heartbeats/batch`
	case want == '"' && (key == "timestamp" || strings.HasSuffix(key, "_at")):
		return `; send the time as in "` + timestampExample + `"`
	case want == '0' && strings.HasSuffix(key, "_seconds"):
		return "; send the seconds as in 30, without quotes or a unit"
	case (want == '0' || want == 't') && got == '"':
		return "; send it without quotes"
	case want == '[' && got == '{':
		return `; send it as in ["a", "b"], and in JavaScript spread a Set into an array`
	case want == '[' && got == '"':
		return `; send each item in its own quotes, as in ["a", "b"]`
	}
	return ""
}
