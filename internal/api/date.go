package api

import (
	"net/http"
	"sync/atomic"
	"time"
)

// dateCache formats the Date header once a second. net/http would do that for each response.
type dateCache struct{ latest atomic.Pointer[formattedDate] }

type formattedDate struct {
	second int64
	header []string
}

// header returns the header's value, which the caller must not change.
func (c *dateCache) header(now time.Time) []string {
	date := c.latest.Load()
	if date == nil || date.second != now.Unix() {
		date = &formattedDate{now.Unix(), []string{now.UTC().Format(http.TimeFormat)}}
		c.latest.Store(date)
	}
	return date.header
}
