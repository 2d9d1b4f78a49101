package seal

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model/plaintext"
)

const (
	magic    = "\x00sealed1"
	idLength = 8
	keyBytes = 32
	// None is the key id that means no encryption. It is also how the key file spells that.
	None = "none"

	howToMake = "make one with `openssl rand -base64 32`"
)

// ErrKey means that a value is encrypted with a key that this replica does not have.
var ErrKey = errors.New("--secret-key-file must have that key")

// Keys holds the keys from one version of the key file. The zero value has no keys.
type Keys struct{ all []key }

// key is one encryption key. Its aead is nil if its id is None.
type key struct {
	id   string
	aead cipher.AEAD
}

// Parse reads a file's content. It skips empty lines and comments, and accepts a byte order mark.
func Parse(content []byte) (Keys, error) {
	// Undecodable bytes are rejected below as an invalid key.
	text := plaintext.Decode(content)
	var k Keys
	for i, line := range strings.Split(string(text), "\n") {
		line, _, _ = strings.Cut(line, "#")
		line = strings.TrimSpace(line)
		if line == "" {
			continue
		}
		parsed, err := parseKey(line)
		if err != nil {
			return Keys{}, fmt.Errorf("line %d %w", i+1, err)
		}
		k.all = append(k.all, parsed)
	}
	if k.all == nil {
		return Keys{}, errors.New("holds no key; " + howToMake)
	}
	return k, nil
}

func parseKey(line string) (key, error) {
	if strings.EqualFold(line, None) {
		return key{id: None}, nil
	}
	secret, err := hex.DecodeString(line)
	if err != nil {
		standard := strings.NewReplacer("-", "+", "_", "/").Replace(strings.TrimRight(line, "="))
		secret, err = base64.RawStdEncoding.DecodeString(standard)
	}
	switch {
	case err != nil:
		return key{}, errors.New("is no key in base64 or hexadecimal; " + howToMake)
	case len(secret) != keyBytes:
		return key{}, fmt.Errorf("has a key of %d bytes, not %d; %s", len(secret), keyBytes, howToMake)
	}
	block, err := aes.NewCipher(secret)
	if err != nil {
		return key{}, err
	}
	sum := sha256.Sum256(append([]byte("coordsvc key id\x00"), secret...))
	aead, err := cipher.NewGCMWithRandomNonce(block)
	return key{hex.EncodeToString(sum[:])[:idLength], aead}, err
}

// ID returns the id of the key that is used for encryption, or None. Key ids are not secret.
func (k Keys) ID() string {
	if k.all == nil {
		return None
	}
	return k.all[0].id
}

// IDs returns the ids of all keys, in the order of the file.
func (k Keys) IDs() (ids []string) {
	for _, one := range k.all {
		ids = append(ids, one.id)
	}
	return ids
}

// Seal encrypts a value, and binds it to its record's name. If ID is None, it returns the value unchanged.
func (k Keys) Seal(name string, value []byte) []byte {
	if k.ID() == None {
		return value
	}
	return k.all[0].aead.Seal([]byte(magic+k.ID()), nil, value, []byte(name)) //nolint:gosec // it draws its own nonce
}

// IDOf names the key that a value was sealed with, or is None.
func IDOf(value []byte) string {
	rest, sealed := bytes.CutPrefix(value, []byte(magic))
	if !sealed || len(rest) < idLength {
		return None
	}
	return string(rest[:idLength])
}

// Open decrypts a value that Seal has encrypted with any of the keys.
func (k Keys) Open(name string, value []byte) ([]byte, error) {
	id := IDOf(value)
	if id == None {
		return value, nil
	}
	i := slices.IndexFunc(k.all, func(one key) bool { return one.id == id })
	switch {
	case k.all == nil:
		return nil, fmt.Errorf("it is encrypted with the key %s: %w, but is not set", id, ErrKey)
	case i < 0:
		return nil, fmt.Errorf("it is encrypted with the key %s: %w, but has %s",
			id, ErrKey, strings.Join(k.IDs(), ", "))
	}
	plain, err := k.all[i].aead.Open(nil, nil, value[len(magic)+idLength:], []byte(name))
	if err != nil {
		return nil, fmt.Errorf("it was changed after the key %s encrypted it", id)
	}
	return plain, nil
}
