package web

import (
	"fmt"
	"net/http"
	"strconv"
)

// maxInIcon is the largest number that can be read in a tab's icon.
const maxInIcon = 99

// icon draws the browser tab's icon, with the number of alarms.
func (s *site) icon(w http.ResponseWriter, r *http.Request) {
	n, err := strconv.Atoi(r.URL.Query().Get("n"))
	if err != nil || n < 1 {
		s.fail(w, r, http.StatusNotFound, "There is no such picture", "The icon's number must be positive.")
		return
	}
	text := strconv.Itoa(n)
	size := 13
	if n > maxInIcon {
		text = strconv.Itoa(maxInIcon) + "+"
	}
	if len(text) > 2 {
		size = 9
	}
	h := w.Header()
	h.Set("Content-Type", "image/svg+xml")
	h.Set("Cache-Control", "public, max-age=86400")
	// An error only means that the client has gone.
	_, _ = fmt.Fprintf(
		w,
		`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 20 20"><rect width="20" height="20" rx="4.5" fill="#b3261e"/>`+
			`<text x="10" y="10" dy="0.36em" fill="#fff" font-family="sans-serif" font-weight="700" font-size="%d" text-anchor="middle">%s</text></svg>`,
		size,
		text,
	)
}
