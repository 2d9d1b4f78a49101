package client

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// plainJSON encodes a value without escaping HTML characters, which would make it exceed size limits sooner.
func plainJSON(value any) (string, error) {
	var buffer bytes.Buffer
	encoder := json.NewEncoder(&buffer)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(value)
	return string(bytes.TrimSpace(buffer.Bytes())), err
}

// encodeCheckpoint encodes a checkpoint as JSON, and checks its size. It returns "" for null.
func encodeCheckpoint(value any) (string, error) {
	switch text, err := plainJSON(value); {
	case err != nil:
		return "", fmt.Errorf("client: encode the checkpoint: %w", err)
	case len(text) > MaxCheckpoint:
		return "", fmt.Errorf("client: the checkpoint has %d bytes of JSON; it may have %d", len(text), MaxCheckpoint)
	case text == "null":
		return "", nil
	default:
		return text, nil
	}
}

func decodeCheckpoint(text string, into any) error {
	if err := json.Unmarshal([]byte(text), into); err != nil {
		return err
	}
	stored := longIntegers(text)
	if stored == nil {
		return nil
	}
	again, _ := json.Marshal(into) // if it cannot be encoded, the check for rounding is skipped
	read := literals.FindAllString(string(again), -1)
	for _, digits := range stored {
		float, _ := strconv.ParseFloat(digits, 64)
		rounded, _ := json.Marshal(float)
		if !slices.Contains(read, digits) && slices.Contains(read, string(rounded)) {
			return fmt.Errorf("%s would be rounded to %s; read it into an int64 or a json.Number", digits, rounded)
		}
	}
	return nil
}

// literals matches the string and number literals in JSON.
var literals = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*`)

// longIntegers returns the integers in a JSON text that may be too long for a float64.
func longIntegers(text string) (found []string) {
	for _, literal := range literals.FindAllString(text, -1) {
		if len(literal) > 15 && !strings.ContainsAny(literal, `".eE`) {
			found = append(found, literal)
		}
	}
	return found
}
