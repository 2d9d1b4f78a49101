package app

import (
	"errors"
	"os"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model/plaintext"
)

// readSecret returns the one value in a file.
func readSecret(file string) (string, error) {
	text, err := os.ReadFile(file)
	secret := strings.TrimSpace(plaintext.Decode(string(text)))
	if err == nil && secret == "" {
		err = errors.New(file + " is empty")
	}
	return secret, err
}

// readRereadableSecret is like readSecret, but rejects a pipe, because the file is read again later.
func readRereadableSecret(file string) (string, error) {
	if info, err := os.Stat(file); err == nil && info.Mode().Type() == os.ModeNamedPipe {
		return "", errors.New(file + " is a pipe, but each new connection reads it again; use a regular file")
	}
	return readSecret(file)
}

// rereadable validates a file that is reread for each new connection, and so must not be a pipe.
func (v *validator) rereadable(setting, file string) {
	if file == "" {
		return
	}
	if _, err := readRereadableSecret(file); err != nil {
		v.addError(setting, "%v", err)
	}
}
