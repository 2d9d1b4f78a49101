package wire

import (
	"errors"
	"math/big"
	"strconv"
	"strings"
)

var errNotInteger = errors.New("must be an integer of at most 64 bits")

// parseInteger reads a JSON number whose value is whole: 3, 3.0 or 3e0, as JSON Schema defines an integer.
func parseInteger(number string) (int64, error) {
	if value, err := strconv.ParseInt(number, 10, 64); err == nil {
		return value, nil
	}
	// The bounds keep exact arithmetic cheap: 1e999999999 is short, and its value is not.
	const maxLength, maxExponent = 64, len("e+000")
	if e := strings.IndexAny(number, "eE"); len(number) > maxLength || e >= 0 && len(number)-e > maxExponent {
		return 0, errNotInteger
	}
	// Without the copy, number would escape, and every heartbeat would allocate it.
	exact, ok := new(big.Rat).SetString(strings.Clone(number))
	if !ok || !exact.IsInt() || !exact.Num().IsInt64() {
		return 0, errNotInteger
	}
	return exact.Num().Int64(), nil
}
