package model

import (
	"bytes"
	"encoding/json/jsontext"
	"strings"
)

// MaskSecretsInJSON masks the string values of valid JSON, and keeps everything else as it is written. changed
// has a JSON pointer to each value that it has masked.
func MaskSecretsInJSON(text []byte) (masked []byte, changed []string) {
	var names valueNames
	done := 0
	decoder := jsontext.NewDecoder(bytes.NewReader(text),
		jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	for {
		if decoder.PeekKind() != '"' {
			if _, err := decoder.ReadToken(); err != nil {
				break
			}
			continue
		}
		raw, _ := decoder.ReadValue()
		unquoted, _ := jsontext.AppendUnquote(nil, raw) // it replaces invalid UTF-8
		value := string(unquoted)
		if within, tokens := decoder.StackIndex(decoder.StackDepth()); within == '{' && tokens%2 == 1 {
			names.key = value
			continue
		}
		if safe := maskValueOf(names.next(value), value); safe != value {
			end := int(decoder.InputOffset())
			masked, _ = jsontext.AppendQuote(append(masked, text[done:end-len(raw)]...), safe)
			done, changed = end, append(changed, string(decoder.StackPointer()))
		}
	}
	if done == 0 {
		return text, nil
	}
	return append(masked, text[done:]...), changed
}

// valueNames finds the name that a string goes by.
type valueNames struct{ key, previous string }

// next returns the name of the next string value. That is its key, unless it follows a command's flag, or is the value
// in a pair of name and value, as a container's variables are.
func (n *valueNames) next(value string) string {
	previous := n.previous
	n.previous = value
	if n.key == "value" || strings.HasPrefix(previous, "--") && endsInSecretName.MatchString(previous) {
		return previous
	}
	return n.key
}
