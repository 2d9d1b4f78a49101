package query

import (
	"bytes"
	"encoding/json/jsontext"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// search has the words of a search in the audit or the journal, in lower case.
type search []string

// searchFor splits a text into words. They may be copied from a row, such as "reason: old → new".
func searchFor(text string) (words search) {
	for word := range strings.FieldsSeq(strings.ToLower(text)) {
		words = append(words, strings.Trim(word, ":→,;"))
	}
	return words
}

// finds reports whether a text has each word, in whole or in part, and in any case.
func (s search) finds(text string) bool {
	text = strings.ToLower(text)
	return !slices.ContainsFunc(s, func(word string) bool { return !strings.Contains(text, word) })
}

// findsInEvent searches an event's type, the words of its sentence, and the texts of its data.
func (s search) findsInEvent(e *state.Event) bool {
	event, sentence := e.JSON, sentenceOf(e)
	// Decoding is slow, and a word can be missing from the JSON only if that has escapes.
	if !bytes.ContainsRune(event, '\\') && !s.finds(sentence+string(event)) {
		return false
	}
	texts := []string{sentence}
	decoder := jsontext.NewDecoder(bytes.NewReader(event))
	for token, err := decoder.ReadToken(); err == nil; token, err = decoder.ReadToken() {
		container, length := decoder.StackIndex(decoder.StackDepth())
		if token.Kind() != '"' || container == '{' && length%2 == 1 { // a key
			continue
		}
		text := token.String()
		if at := decoder.StackPointer(); at == "/type" || jsontext.Pointer("/data").Contains(at) && !isOpaque(at) {
			texts = append(texts, text)
		}
	}
	return s.finds(strings.Join(texts, "\n"))
}

// sentenceOf returns the fixed words with which the dashboard tells of an event.
func sentenceOf(e *state.Event) string {
	switch {
	case bytes.Contains(e.JSON, []byte(`"hands_back":true`)):
		return "hand-back handed back\n"
	case e.Type == model.EventPeerTerminated && bytes.Contains(e.JSON, []byte(model.IntentHealthFailure)):
		return "crashed\n"
	}
	return model.Placeholder.ReplaceAllString(e.Type.Spec().Sentence, "") + "\n"
}

// isOpaque reports whether a value is a time or a generated id, whose digits a short word would match by chance.
func isOpaque(at jsontext.Pointer) bool {
	key := at.LastToken()
	return strings.HasSuffix(key, "_at") || key == "deadline" || key == "last_seen" || key == "incarnation"
}
