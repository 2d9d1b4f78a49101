package web

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/a-h/templ"

	"github.com/coordsvc/coordsvc/internal/web/views"
)

// node is a component of a page. The helpers in this file return nil if they have no content, and skip arguments that
// are nil or empty.
type node = views.Node

func nodeOf(part any) node {
	switch part := part.(type) {
	case node:
		return part
	case int:
		return nodeOf(formatThousands(part))
	case nil:
		return nil
	}
	if s := fmt.Sprint(part); s != "" {
		return templ.Raw(templ.EscapeString(s))
	}
	return nil
}

// nodes converts strings and numbers to nodes, and drops the empty ones.
func nodes(parts ...any) (list []node) {
	for _, part := range parts {
		if n := nodeOf(part); n != nil {
			list = append(list, n)
		}
	}
	return list
}

func join(separator string, parts []node) node {
	var list []node
	for _, part := range parts {
		if part != nil {
			list = append(list, templ.Raw(separator), part)
		}
	}
	if list == nil {
		return nil
	}
	return templ.Join(list[1:]...)
}

func all(parts ...any) node { return join(" ", nodes(parts...)) }

// textf formats a sentence, in which each {} stands for a value. Strings are escaped. If any value is empty, it
// returns nil, so that the whole sentence disappears.
func textf(sentence string, values ...any) node {
	var parts []any
	for _, value := range values {
		if s, is := value.(string); is {
			value = name(s)
		}
		if nodeOf(value) == nil {
			return nil
		}
		before, after, _ := strings.Cut(sentence, "{}")
		parts = append(parts, before, value)
		sentence = after
	}
	return join("", nodes(append(parts, sentence)...))
}

// plural formats the sentence for one or for many, or returns nil if n is 0. In the sentence for many, the first {} is
// n.
func plural(n int, one, many string, values ...any) node {
	switch n {
	case 0:
		return nil
	case 1:
		return textf(one, values...)
	}
	return textf(many, append([]any{n}, values...)...)
}

func when(condition bool, parts ...any) node { return pick(condition, all(parts...), nil) }

func wrap(in func(string, node) node, attribute string, parts []any) node {
	if content := all(parts...); content != nil {
		return in(attribute, content)
	}
	return nil
}

func span(class string, parts ...any) node { return wrap(views.Span, class, parts) }

// coloured renders text in the colour of a status key.
func coloured(key string, parts ...any) node { return wrap(views.Mark, key, parts) }
func link(href string, parts ...any) node    { return wrap(views.A, href, parts) }
func dim(parts ...any) node                  { return span("dim", parts...) }

// subline renders a second line in small print.
func subline(parts ...any) node { return span("in", parts...) }

func block(class string, parts ...any) node {
	if list := nodes(parts...); list != nil {
		return views.Block(class, list...)
	}
	return nil
}

func section(title string, parts ...any) node {
	if list := nodes(parts...); list != nil {
		return views.Section(title, list...)
	}
	return nil
}

func items(class string, list []node) node { return pick(len(list) > 0, views.Items(class, list), nil) }

func name(s string) node { return pick(s != "", views.Name(s), nil) }

// podName renders a worker's id. A long one gets a tooltip, because the style sheet may cut it.
func podName(id string) node {
	const fitsEverywhere = 30
	return pick(len(id) > fitsEverywhere, views.Clipped(id), name(id))
}

// nameTail returns the last characters of a long name, which usually distinguish it from similar names.
func nameTail(id string, limit int) string {
	letters := []rune(id)
	if len(letters) <= limit {
		return id
	}
	return "…" + string(letters[len(letters)-limit+1:])
}

func each[T, R any](list []T, convert func(T) R) (out []R) {
	for _, item := range list {
		out = append(out, convert(item))
	}
	return out
}

// firstFew renders the first names of a list, and "+N" for the rest of its total.
func firstFew(list []string, total, limit int, show func(string) node) node {
	list = list[:min(len(list), limit)]
	return all(join(", ", each(list, show)), dim(plural(max(total-len(list), 0), "+1", "+{}")))
}

func fact(title string, parts ...any) views.Fact {
	return views.Fact{Name: title, Value: all(parts...)}
}

// pairs renders a map as a description list, sorted by key.
func pairs(values map[string]string) node {
	facts := each(slices.Sorted(maps.Keys(values)), func(k string) views.Fact { return fact(k, views.Name(values[k])) })
	return pick(facts != nil, views.Facts(facts...), nil)
}

// code shows JSON indented, and other text as it is.
func code(raw []byte) node {
	var b bytes.Buffer
	raw = bytes.TrimSpace(raw)
	if json.Indent(&b, raw, "", "  ") == nil {
		raw = b.Bytes()
	}
	return pick(len(raw) > 0 && string(raw) != "{}", views.Code(string(raw)), nil)
}

// The tones of a status, which choose its colour and icon. Their values are the keys in app.css.
const (
	toneGood, toneChanging, toneAttention, toneNeutral = "healthy", "draining", "stale", "terminated"
	toneAlarm, toneWarning                             = "orphan", "overdue"
)

func status(key, label string) views.Status { return views.Status{Key: key, Label: label} }

// badge renders an enumeration value as a badge. keys maps each value to its colour.
func badge[S ~string](of S, keys map[S]string) node {
	return views.Badge(status(cmp.Or(keys[of], "unknown"), capitalise(string(of))))
}

// colouredCount renders a coloured count, or nil for 0.
func colouredCount(key string, n int) node { return when(n > 0, coloured(key, n)) }

func timeOf(kind string, t time.Time, text string) node {
	return pick(t.IsZero(), nil, views.Time(kind, t.UTC().Format("2006-01-02T15:04:05.000Z"), text))
}

// renderTime is the time at which a page's data was read. Its methods render the parts of a page that depend only on a
// record and that time.
type renderTime struct{ now time.Time }

// age renders the time since t. The server's text is coarse, so that the page seldom changes, and live.js refines it.
func (m renderTime) age(t time.Time) node   { return timeOf("age", t, coarseAge(m.now.Sub(t))) }
func (m renderTime) ago(t time.Time) node   { return textf("{} ago", m.age(t)) }
func (m renderTime) clock(t time.Time) node { return timeOf("clock", t, clockText(m.now, t)) }

// countdown renders a timer that counts down to a deadline in the browser, or up from a missed one.
func (m renderTime) countdown(t time.Time, overdue bool) node {
	if overdue {
		return span("late", timeOf("overdue", t, "since "+clockText(m.now, t)))
	}
	return timeOf("deadline", t, "until "+clockText(m.now, t))
}

func pick[T any](first bool, a, b T) T {
	if first {
		return a
	}
	return b
}
