package model

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
)

// Page asks for one page of an ordered list.
type Page struct {
	// Limit is 1–1,000; 0 means 100.
	Limit int
	// Cursor is the next_cursor of the previous page, or "" for the first page.
	Cursor string
}

// List is one page. Total counts everything that matches.
type List[T any] struct {
	Items      []T
	NextCursor string
	Total      int
	// Partial is true if a search stopped before it had seen all records. Total then counts only what it found.
	Partial bool
}

const (
	defaultLimit = 100
	// MaxLimit is the maximum number of items on a page.
	MaxLimit = 1000
)

// Parse validates the page for the named list. It returns the page size, and the key after which the page starts, which
// is "" for the first page.
func (p Page) Parse(list string) (limit int, after string, err error) {
	var wrong []FieldError
	limit = p.Limit
	if limit == 0 {
		limit = defaultLimit
	}
	if limit < 1 || limit > MaxLimit {
		wrong = append(wrong, FieldError{
			Pointer: "/limit", Detail: fmt.Sprintf("is %d; it must be from 1 to %d", limit, MaxLimit),
		})
	}
	if p.Cursor != "" {
		var parts []string
		text, err := base64.RawURLEncoding.DecodeString(p.Cursor)
		if err != nil || json.Unmarshal(text, &parts) != nil || len(parts) != 2 || parts[0] != list || parts[1] == "" {
			wrong = append(wrong, FieldError{
				Pointer: "/cursor", Detail: "is not a next_cursor of this list; start without one",
			})
		} else {
			after = parts[1]
		}
	}
	if len(wrong) > 0 {
		return 0, "", &InvalidError{Fields: wrong}
	}
	return limit, after, nil
}

// Cursor returns the pagination cursor for the items after a key. It is opaque to clients.
func Cursor(list, place string) string {
	text, err := json.Marshal([2]string{list, place})
	if err != nil {
		panic(err) // strings always marshal
	}
	return base64.RawURLEncoding.EncodeToString(text)
}
