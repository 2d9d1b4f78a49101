package spelling

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

var days = regexp.MustCompile(`^(\d{1,4}(?:\.\d+)?)d`)

// Duration reads a duration of Go, such as 2h30m. It may begin with days, and have spaces.
func Duration(text string) (time.Duration, error) {
	rest := strings.Join(strings.Fields(text), "")
	var whole time.Duration
	if found := days.FindStringSubmatch(rest); found != nil {
		n, _ := strconv.ParseFloat(found[1], 64) // the pattern allows only numbers
		whole = time.Duration(n * float64(24*time.Hour))
		rest = cmp.Or(rest[len(found[0]):], "0s")
	}
	d, err := time.ParseDuration(rest)
	if err != nil || whole > 0 && (d < 0 || d > math.MaxInt64-whole) {
		return 0, fmt.Errorf("%q is not a duration with a unit, such as 500ms, 15s, 2h or 1d", text)
	}
	return whole + d, nil
}
