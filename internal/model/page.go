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
	// Cursor is the next_cursor of the page before; "" for the first. An unreadable one is an InvalidError on /cursor.
	Cursor string
}

// List is one page. Total counts everything that matches.
type List[T any] struct {
	Items      []T
	NextCursor string
	Total      int
	// Partial: a search looked at a part of the records only, and Total counts what it found there.
	Partial bool
}

const (
	defaultLimit = 100
	// MaxLimit is how many items a page has at the most.
	MaxLimit = 1000
)

// Read is how many items the page of a list has, and the place after which it begins; "" for its begin.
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
