package wire

import (
	"bytes"
	"slices"
	"strconv"

	"github.com/coordsvc/coordsvc/internal/model"
)

// DecodePlain reads the usual heartbeat faster than the library: known keys, ASCII, no escapes and no nulls. It leaves
// everything else, including every error, to the library. FuzzDecodePlain compares the two.
func DecodePlain(data []byte) (hb model.Heartbeat, ok bool) {
	p := plain{rest: data}
	hb.Group = model.DefaultGroup
	seen := make([][]byte, 0, 12)
	for more := p.open('{', '}'); more; more = p.next('}') {
		key := p.key()
		p.need(!slices.ContainsFunc(seen, func(earlier []byte) bool { return bytes.Equal(key, earlier) }))
		seen = append(seen, key)
		p.field(key, &hb)
	}
	return hb, !p.failed && hb.Group != "" && len(bytes.TrimLeft(p.rest, " \r\n")) == 0
}

type plain struct {
	rest   []byte
	failed bool
}

func (p *plain) field(key []byte, hb *model.Heartbeat) {
	var err error
	switch string(key) {
	case "instance_id":
		hb.InstanceID = string(p.text())
	case "group":
		hb.Group = string(p.text())
	case "incarnation":
		hb.Incarnation = string(p.text())
	case "timestamp":
		hb.Timestamp, err = ParseTimestamp(string(p.text()))
	case "subscriptions":
		hb.Subscriptions = p.names()
		hb.HasSubscriptions = true
	case "pending":
		hb.Pending = p.names()
		hb.HasPending = true
	case "labels":
		hb.Labels = p.labels()
	case "in_flight_count":
		hb.HasInFlight = true
		hb.InFlightCount, err = parseInteger(string(p.number()))
	case "progress":
		hb.HasProgress = true
		hb.Progress, err = parseInteger(string(p.number()))
	case "load_factor":
		hb.LoadFactor, err = strconv.ParseFloat(string(p.number()), 64)
	case "is_leader":
		word := string(p.while(func(c byte) bool { return c >= 'a' && c <= 'z' }))
		hb.IsLeader = word == "true"
		p.need(hb.IsLeader || word == "false")
	default:
		p.failed = true
	}
	p.need(err == nil)
}

func (p *plain) need(holds bool) { p.failed = p.failed || !holds }

func (p *plain) take(c byte) bool {
	found := len(p.rest) > 0 && p.rest[0] == c
	if found {
		p.rest = p.rest[1:]
	}
	return found
}

// open enters an object or array, and reports whether it has elements.
func (p *plain) open(opening, closing byte) bool {
	p.need(p.take(opening))
	return !p.failed && !p.take(closing)
}

// next reports whether another element follows.
func (p *plain) next(closing byte) bool {
	more := p.take(',')
	p.need(more || p.take(closing))
	p.take(' ')
	return more && !p.failed
}

func (p *plain) key() []byte {
	key := p.text()
	p.need(p.take(':'))
	p.take(' ')
	return key
}

func (p *plain) while(fits func(byte) bool) []byte {
	n := 0
	all := p.rest
	for n < len(all) && fits(all[n]) {
		n++
	}
	p.rest = all[n:]
	return all[:n]
}

func (p *plain) text() []byte {
	p.need(p.take('"'))
	text := p.while(func(c byte) bool { return c >= ' ' && c <= '~' && c != '"' && c != '\\' })
	p.need(p.take('"'))
	return text
}

// number has neither sign nor exponent.
func (p *plain) number() []byte {
	text := p.while(func(c byte) bool { return c >= '0' && c <= '9' || c == '.' })
	whole, fraction, point := bytes.Cut(text, []byte("."))
	p.need((len(whole) == 1 || len(whole) > 1 && whole[0] != '0') && point == (len(fraction) > 0))
	return text
}

func (p *plain) names() []string {
	names := make([]string, 0, 4)
	for more := p.open('[', ']'); more; more = p.next(']') {
		names = append(names, string(p.text()))
	}
	return model.FoldDuplicates(names)
}

func (p *plain) labels() map[string]string {
	labels := map[string]string{}
	n := 0
	for more := p.open('{', '}'); more; more = p.next('}') {
		key := string(p.key())
		labels[key] = string(p.text())
		n++
	}
	p.need(len(labels) == n)
	return labels
}
