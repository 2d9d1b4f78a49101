package parse

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// sizeUnits returns the accepted units. They are binary, so 1 KiB is 1024 bytes. Decimal units are rejected, because
// the two are easily confused.
func sizeUnits() []sizeUnit {
	return []sizeUnit{{"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}, {"B", 1}, {"", 1}}
}

type sizeUnit struct {
	suffix string
	bytes  int64
}

// Size reads a number of bytes, such as 65536, 16KiB, or 512Mi as Kubernetes writes it.
func Size(s string) (int64, error) {
	text := strings.TrimSpace(s)
	if strings.HasSuffix(text, "i") {
		text += "B"
	}
	for _, unit := range sizeUnits() {
		digits, found := strings.CutSuffix(text, unit.suffix)
		if !found {
			continue
		}
		n, err := strconv.ParseInt(strings.TrimSpace(digits), 10, 64)
		if err == nil && n >= 0 && n <= math.MaxInt64/unit.bytes {
			return n * unit.bytes, nil
		}
		break
	}
	return 0, fmt.Errorf("%q is not a size such as 65536, 16KiB or 1MiB", s)
}

// FormatSize is the inverse of Size.
func FormatSize(n int64) string {
	for _, unit := range sizeUnits() {
		if unit.suffix != "B" && n > 0 && n%unit.bytes == 0 {
			return strconv.FormatInt(n/unit.bytes, 10) + unit.suffix
		}
	}
	return strconv.FormatInt(n, 10)
}
