package spelling

import (
	"math"
	"strconv"
)

// Percent writes a share with up to three decimals. It rounds down, so that only a perfect share reads "100%".
func Percent(share float64) string {
	const steps = 1000
	return strconv.FormatFloat(math.Floor(share*100*steps+1e-9)/steps, 'f', -1, 64) + "%"
}
