package api

import (
	"bytes"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/coordsvc/coordsvc/internal/model"
)

// text reads a string.
func (r *reader) text() (string, bool) {
	if r.peek() != '"' {
		r.mistyped("a string")
		return "", false
	}
	raw, escaped := r.rawString()
	if r.broken != nil {
		return "", false
	}
	if escaped {
		return unescape(raw), true
	}
	return string(raw), true
}

// rawString steps over a string, checks all of it and returns what stands between the quotes.
func (r *reader) rawString() (raw []byte, escaped bool) {
	r.pos++
	start := r.pos
	unusual := false
	for r.pos < len(r.data) {
		switch c := r.data[r.pos]; {
		case c == '"':
			raw = r.data[start:r.pos]
			if unusual && !utf8.Valid(raw) {
				r.breakf("the string at byte %d is not UTF-8", start)
			}
			r.pos++
			return raw, escaped
		case c == '\\':
			escaped = true
			if !r.escape() {
				return nil, false
			}
		case c < 0x20:
			r.breakf("byte %d is an unescaped control character in a string", r.pos)
			return nil, false
		default:
			unusual = unusual || c >= utf8.RuneSelf
			r.pos++
		}
	}
	r.unexpected("the end of a string")
	return nil, false
}

// escape steps over one escape; a surrogate must stand in a pair.
func (r *reader) escape() bool {
	if r.pos+1 < len(r.data) {
		switch r.data[r.pos+1] {
		case '"', '\\', '/', 'b', 'f', 'n', 'r', 't':
			r.pos += 2
			return true
		case 'u':
			first, ok := hexRune(r.data[r.pos:])
			if !ok {
				break
			}
			r.pos += 6
			if !utf16.IsSurrogate(first) {
				return true
			}
			second, ok := hexRune(r.data[r.pos:])
			if !ok || utf16.DecodeRune(first, second) == utf8.RuneError {
				r.breakf("the escape before byte %d is half of a surrogate pair", r.pos)
				return false
			}
			r.pos += 6
			return true
		}
	}
	r.breakf("the escape at byte %d is not one of JSON's", r.pos)
	return false
}

// hexRune reads \uXXXX at the beginning of data.
func hexRune(data []byte) (rune, bool) {
	if len(data) < 6 || data[0] != '\\' || data[1] != 'u' {
		return 0, false
	}
	value, err := strconv.ParseUint(string(data[2:6]), 16, 16)
	return rune(value), err == nil
}

// unescape resolves the escapes of a checked string.
func unescape(raw []byte) string {
	if bytes.IndexByte(raw, '\\') < 0 {
		return string(raw)
	}
	out := make([]byte, 0, len(raw))
	for i := 0; i < len(raw); {
		if raw[i] != '\\' || i+1 >= len(raw) {
			out = append(out, raw[i])
			i++
			continue
		}
		if raw[i+1] != 'u' {
			out = append(out, plainEscape(raw[i+1]))
			i += 2
			continue
		}
		c, _ := hexRune(raw[i:])
		i = min(i+6, len(raw))
		if utf16.IsSurrogate(c) {
			low, _ := hexRune(raw[i:])
			c = utf16.DecodeRune(c, low)
			i = min(i+6, len(raw))
		}
		out = utf8.AppendRune(out, c)
	}
	return string(out)
}

func plainEscape(c byte) byte {
	switch c {
	case 'b':
		return '\b'
	case 'f':
		return '\f'
	case 'n':
		return '\n'
	case 'r':
		return '\r'
	case 't':
		return '\t'
	}
	return c
}

// literal steps over true, false or null.
func (r *reader) literal(word string) bool {
	if r.broken != nil {
		return false
	}
	if len(r.data)-r.pos < len(word) || string(r.data[r.pos:r.pos+len(word)]) != word {
		r.unexpected("a JSON value")
		return false
	}
	r.pos += len(word)
	return true
}

func (r *reader) boolean() (value, ok bool) {
	switch r.peek() {
	case 't':
		return true, r.literal("true")
	case 'f':
		return false, r.literal("false")
	}
	r.mistyped("true or false")
	return false, false
}

// integer reads a whole number.
func (r *reader) integer() (int64, bool) {
	if !r.atNumber() {
		r.mistyped("an integer")
		return 0, false
	}
	raw := r.number()
	if r.broken != nil {
		return 0, false
	}
	value, err := model.ParseInteger(string(raw))
	if err != nil {
		r.fault(err.Error())
		return 0, false
	}
	return value, true
}

func (r *reader) float() (float64, bool) {
	if !r.atNumber() {
		r.mistyped("a number")
		return 0, false
	}
	raw := r.number()
	if r.broken != nil {
		return 0, false
	}
	value, err := strconv.ParseFloat(string(raw), 64)
	if err != nil {
		r.fault("must be a finite number that 64 bits can hold")
		return 0, false
	}
	return value, true
}

func (r *reader) atNumber() bool {
	c := r.peek()
	return c == '-' || isDigit(c)
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

// number steps over a number and returns its text.
func (r *reader) number() []byte {
	start := r.pos
	r.takeByte('-')
	if r.takeByte('0') {
		if r.pos < len(r.data) && isDigit(r.data[r.pos]) {
			r.breakf("the number at byte %d has a leading zero", start)
		}
	} else {
		r.digits()
	}
	if r.takeByte('.') {
		r.digits()
	}
	if r.takeByte('e') || r.takeByte('E') {
		if !r.takeByte('-') {
			r.takeByte('+')
		}
		r.digits()
	}
	return r.data[start:r.pos]
}

func (r *reader) takeByte(c byte) bool {
	if r.broken != nil || r.pos >= len(r.data) || r.data[r.pos] != c {
		return false
	}
	r.pos++
	return true
}

func (r *reader) digits() {
	start := r.pos
	for r.broken == nil && r.pos < len(r.data) && isDigit(r.data[r.pos]) {
		r.pos++
	}
	if r.pos == start {
		r.unexpected("a digit")
	}
}
