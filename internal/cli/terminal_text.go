package cli

import (
	"fmt"
	"strings"
	"time"
	"unicode"

	"golang.org/x/text/width"
)

// widthOf returns the width of a text in terminal columns.
func widthOf(text string) (cells int) {
	for _, r := range text {
		switch kind := width.LookupRune(r).Kind(); {
		case unicode.Is(unicode.Mn, r):
		case kind == width.EastAsianWide || kind == width.EastAsianFullwidth:
			cells += 2
		default:
			cells++
		}
	}
	return cells
}

// cutAt splits a text after at most the given number of terminal columns.
func cutAt(text string, cells int) (head, rest string) {
	for i, r := range text {
		cells -= widthOf(string(r))
		if cells < 0 {
			return text[:i], text[i:]
		}
	}
	return text, ""
}

// shorten cuts the middle out of a text to fit a width, because the names of pods and shards differ at their end.
func shorten(text string, cells int) string {
	if widthOf(text) <= cells {
		return text
	}
	head, _ := cutAt(text, (cells-1)/2)
	_, tail := cutAt(text, widthOf(text)-cells/2)
	if widthOf(head+tail) >= cells { // a wide character straddles the cut
		_, tail = cutAt(tail, 2)
	}
	return head + "…" + tail
}

// wrap breaks lines between words, and within a word that is longer than a line.
func wrap(text string, cells int) (lines []string) {
	const widestCharacter = 2
	for text != "" {
		line, rest := cutAt(text, max(cells, widestCharacter))
		if space := strings.LastIndexByte(line, ' '); space > 0 && rest != "" && rest[0] != ' ' {
			line, rest = text[:space], text[space:]
		}
		lines = append(lines, line)
		text = strings.TrimLeft(rest, " ")
	}
	return lines
}

// roughly returns a duration in one unit, such as 90s, 5m or 3d.
func roughly(d time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case d < 2*time.Minute:
		return fmt.Sprintf("%ds", d/time.Second)
	case d < 2*time.Hour:
		return fmt.Sprintf("%dm", d/time.Minute)
	case d < 2*day:
		return fmt.Sprintf("%dh", d/time.Hour)
	}
	return fmt.Sprintf("%dd", d/day)
}
