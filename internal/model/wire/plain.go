package wire

import (
	"bytes"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/coordsvc/coordsvc/internal/model"
)

// DecodePlain is a fast path for the heartbeats that our client libraries send. It returns false for unknown keys and,
// outside checkpoints, for escapes and non-ASCII text, and the caller then uses the JSON library. FuzzDecodePlain
// compares the two.
//
// This and the hand-written reply in package api each save about a tenth of the processor time of a service with 1,000
// idle workers. To measure it, run the load of BenchmarkHeldAtRest on builds with and without them.
func DecodePlain(data []byte, hb *model.Heartbeat) (ok bool) {
	p := fastDecoder{rest: data}
	*hb = model.Heartbeat{Group: model.DefaultGroup}
	p.members(func(key []byte) { p.field(key, hb) })
	return !p.failed && hb.Group != "" && len(bytes.TrimLeft(p.rest, " \r\n")) == 0
}

type fastDecoder struct {
	rest   []byte
	failed bool
}

func (p *fastDecoder) field(key []byte, hb *model.Heartbeat) {
	switch string(key) {
	case "instance_id":
		hb.InstanceID = string(p.text())
	case "group":
		hb.Group = string(p.text())
	case "incarnation":
		hb.Incarnation = string(p.text())
	case "timestamp":
		hb.Timestamp = p.timestamp()
	case "subscriptions":
		hb.Subscriptions = p.names()
		hb.HasSubscriptions = true
	case "pending":
		hb.Pending = p.names()
		hb.HasPending = true
	case "labels":
		hb.Labels = p.texts()
	case "in_flight_count":
		hb.InFlightCount = p.integer()
		hb.HasInFlight = true
	case "progress":
		hb.Progress = p.integer()
		hb.HasProgress = true
	case "load_factor":
		hb.LoadFactor = p.float()
	case "is_leader":
		hb.IsLeader = p.boolean()
	case "replacement":
		hb.Replacement = p.boolean()
	case "next_run_within_seconds":
		hb.NextRunWithin = Duration(p.float())
	case "transient":
		hb.Transient = p.boolean()
	default:
		p.placementField(key, hb)
	}
}

func (p *fastDecoder) placementField(key []byte, hb *model.Heartbeat) {
	switch string(key) {
	case "can_serve":
		hb.CanServe = p.names()
	case "capacity":
		hb.Capacity = p.integer()
	case "cannot":
		hb.Cannot = p.texts()
	case "prepared":
		hb.Prepared = p.names()
	case "unproved":
		hb.Unproved = p.names()
	case "checkpoints":
		hb.Saves = p.saves()
	case "crash_cause":
		hb.CrashCause = p.escapedText()
	case "flush":
		hb.Flush = p.boolean()
	case "follows":
		hb.Follows = p.integer()
	case "unanswered_seconds":
		hb.UnansweredSeconds = p.float()
	case "work":
		hb.Work, hb.Loads = splitWork(objectOf(p, p.work))
	default:
		p.failed = true
	}
}

func (p *fastDecoder) work() (w Work) {
	p.members(func(key []byte) {
		switch string(key) {
		case "position":
			w.Position = new(p.integer())
		case "behind_seconds":
			w.BehindSeconds = p.float()
		case "in_flight":
			w.InFlight = p.integer()
		case "reports":
			w.Reports = p.integer()
		case "load":
			w.Load = new(p.float())
		default:
			p.failed = true
		}
	})
	return w
}

func (p *fastDecoder) saves() []model.Save {
	var all []Save
	for more := p.open('[', ']'); more; more = p.next(']') {
		all = append(all, p.decodeCheckpoint())
	}
	return savesOf(all)
}

func (p *fastDecoder) decodeCheckpoint() (s Save) {
	p.members(func(key []byte) {
		switch string(key) {
		case "subscription":
			s.Subscription = string(p.text())
		case "fencing_token":
			s.Token = p.integer()
		case "sequence":
			s.Sequence = p.integer()
		case "json":
			s.JSON = new(p.escapedText())
		case "step":
			s.Step = p.stepReport()
		case "step_age_seconds":
			s.StepAgeSeconds = new(p.float())
		default:
			p.failed = true
		}
	})
	return s
}

func (p *fastDecoder) stepReport() *model.StepReport {
	var r model.StepReport
	p.members(func(key []byte) {
		switch string(key) {
		case "every_seconds":
			r.EverySeconds = p.float()
		case "timeout_seconds":
			r.TimeoutSeconds = p.float()
		case "due_in_seconds":
			r.DueInSeconds = new(p.float())
		case "succeeded":
			r.Succeeded = p.integer()
		case "success_age_seconds":
			r.SuccessAgeSeconds = p.float()
		case "duration_seconds":
			r.DurationSeconds = p.float()
		case "failed":
			r.Failed = p.integer()
		case "errors":
			r.Errors = p.integer()
		case "error":
			r.Error = p.escapedText()
		case "error_age_seconds":
			r.ErrorAgeSeconds = p.float()
		case "extra_step":
			r.ExtraStep = p.integer()
		case "stop_in_seconds":
			r.StopInSeconds = new(p.float())
		case "cut_by":
			r.CutBy = p.escapedText()
		default:
			p.failed = true
		}
	})
	return &r
}

// escapedText reads a string that may contain escapes and non-ASCII text.
func (p *fastDecoder) escapedText() string {
	start := p.rest
	p.require(p.take('"'))
	escaped := false
	p.while(func(c byte) bool {
		ends := c == '"' && !escaped
		escaped = c == '\\' && !escaped
		return !ends
	})
	p.require(p.take('"'))
	text, err := jsontext.AppendUnquote(nil, start[:len(start)-len(p.rest)])
	p.require(err == nil)
	return string(text)
}

// members calls read for each key of an object, unless its value is null.
func (p *fastDecoder) members(read func(key []byte)) {
	const maxKeys = 24
	seen := make([][]byte, 0, maxKeys)
	for more := p.open('{', '}'); more; more = p.next('}') {
		key := p.key()
		p.require(len(seen) < maxKeys)
		p.require(!slices.ContainsFunc(seen, func(earlier []byte) bool { return bytes.Equal(key, earlier) }))
		seen = append(seen, key)
		if !p.word("null") {
			read(key)
		}
	}
}

func (p *fastDecoder) require(holds bool) { p.failed = p.failed || !holds }

func (p *fastDecoder) take(c byte) bool {
	found := len(p.rest) > 0 && p.rest[0] == c
	if found {
		p.rest = p.rest[1:]
	}
	return found
}

// open enters an object or array, and reports whether it has elements.
func (p *fastDecoder) open(opening, closing byte) bool {
	p.require(p.take(opening))
	return !p.failed && !p.take(closing)
}

// next reports whether another element follows.
func (p *fastDecoder) next(closing byte) bool {
	more := p.take(',')
	p.require(more || p.take(closing))
	p.take(' ')
	return more && !p.failed
}

func (p *fastDecoder) key() []byte {
	key := p.text()
	p.require(p.take(':'))
	p.take(' ')
	return key
}

func (p *fastDecoder) while(fits func(byte) bool) []byte {
	n := 0
	all := p.rest
	for n < len(all) && fits(all[n]) {
		n++
	}
	p.rest = all[n:]
	return all[:n]
}

func (p *fastDecoder) text() []byte {
	p.require(p.take('"'))
	text := p.while(func(c byte) bool { return c >= ' ' && c <= '~' && c != '"' && c != '\\' })
	p.require(p.take('"'))
	return text
}

func (p *fastDecoder) word(word string) (found bool) {
	p.rest, found = bytes.CutPrefix(p.rest, []byte(word))
	return found
}

func (p *fastDecoder) boolean() bool {
	is := p.word("true")
	p.require(is || p.word("false"))
	return is
}

func (p *fastDecoder) timestamp() time.Time {
	t, err := ParseTimestamp(string(p.text()))
	p.require(err == nil)
	return t
}

func (p *fastDecoder) number() []byte {
	text := p.while(func(c byte) bool { return c >= '0' && c <= '9' || strings.IndexByte(".+-eE", c) >= 0 })
	whole, fraction, point := bytes.Cut(text, []byte("."))
	usual := (len(whole) == 1 || len(whole) > 1 && whole[0] != '0') && point == (len(fraction) > 0)
	p.require(usual && !bytes.ContainsAny(text, "+-eE") || jsontext.Value(text).IsValid())
	return text
}

func (p *fastDecoder) integer() int64 {
	n, err := parseInteger(string(p.number()))
	p.require(err == nil)
	return n
}

func (p *fastDecoder) float() float64 {
	f, err := strconv.ParseFloat(string(p.number()), 64)
	p.require(err == nil)
	return f
}

// names reads an array of strings. They share one allocation.
func (p *fastDecoder) names() []string {
	start := p.rest
	count := 0
	for more := p.open('[', ']'); more; more = p.next(']') {
		p.text()
		count++
	}
	names := make([]string, count)
	rest := string(start[:len(start)-len(p.rest)])
	for i := range names {
		_, rest, _ = strings.Cut(rest, `"`)
		names[i], rest, _ = strings.Cut(rest, `"`)
	}
	return model.RemoveDuplicates(names)
}

func (p *fastDecoder) texts() map[string]string {
	return objectOf(p, func() string { return string(p.text()) })
}

// objectOf returns nil for an empty object.
func objectOf[V any](p *fastDecoder, read func() V) (all map[string]V) {
	count := 0
	for more := p.open('{', '}'); more; more = p.next('}') {
		if all == nil {
			all = map[string]V{}
		}
		key := string(p.key())
		all[key] = read()
		count++
	}
	p.require(len(all) == count)
	return all
}
