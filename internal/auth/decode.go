package auth

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"
)

// InvalidError describes the mistakes in a token file, or in an entry that was to be added to it.
type InvalidError struct{ detail string }

func (e *InvalidError) Error() string { return e.detail }

// lineError is one error in a token file. Line 0 means the file as a whole.
type lineError struct {
	line   int
	detail string
}

// newInvalidError combines the errors of a file into an *InvalidError. It returns nil if there are none.
func newInvalidError(path string, faults []lineError) error {
	if len(faults) == 0 {
		return nil
	}
	const most = 8
	var lines []string
	for i, f := range faults {
		if i == most {
			lines = append(lines, fmt.Sprintf("and %d more", len(faults)-most))
			break
		}
		place := path + ": "
		if f.line > 0 {
			place = fmt.Sprintf("%s:%d: ", path, f.line)
		}
		lines = append(lines, place+redacted(f.detail))
	}
	return &InvalidError{strings.Join(lines, "; ")}
}

// entry is one token of a file.
type entry struct {
	Entry

	id   string
	hash hash
	line int
}

// document has a file's entries, and the node of their list, to which Append adds.
type document struct {
	entries []entry
	list    *yaml.Node
	// afterList is the key that follows the list, or nil.
	afterList  *yaml.Node
	accounts   []Account
	identities []Identity
}

func (doc document) empty() bool { return len(doc.entries)+len(doc.accounts)+len(doc.identities) == 0 }

// decoder walks the YAML nodes of a token file, and collects errors with their line numbers.
type decoder struct {
	// subject names the current entry. It is the prefix of the error messages.
	subject string
	errs    []lineError
}

func (d *decoder) addError(node *yaml.Node, format string, args ...any) {
	d.errs = append(d.errs, lineError{node.Line, d.subject + fmt.Sprintf(format, args...)})
}

// decode parses a token file's content. A file without entries is not an error here.
func decode(content []byte) (document, []lineError) {
	var doc document
	var root, more yaml.Node
	reader := yaml.NewDecoder(bytes.NewReader(content))
	if err := reader.Decode(&root); errors.Is(err, io.EOF) {
		return doc, nil
	} else if err != nil {
		return doc, []lineError{{detail: fmt.Sprintf("this is not YAML: %v", err)}}
	}
	if err := reader.Decode(&more); !errors.Is(err, io.EOF) {
		return doc, []lineError{{detail: "holds more than one document; keep one"}}
	}
	d := &decoder{}
	confirmed := false
	var pairs []pair
	if !isNull(root.Content[0]) {
		pairs = d.mapping(root.Content[0], "the file must be a mapping with the key `tokens`")
	}
	for _, p := range pairs {
		if doc.list != nil && doc.afterList == nil {
			doc.afterList = p.key
		}
		switch p.key.Value {
		case "tokens":
			doc.list = p.value
			doc.entries = d.readEntries(p.value)
		case "service_accounts":
			doc.accounts = readList(d, p, "service account", d.readAccount)
		case "identities":
			doc.identities = readList(d, p, "identity", d.readIdentity)
		case addUpKey:
			confirmed = d.readBool(p)
			if !confirmed && !d.hasError(p.value) {
				d.addError(p.value, "%s can only be true, because a caller has the rights of each matching identity", addUpKey)
			}
		default:
			d.addError(p.key, "%s is not a key of a token file; the keys are tokens, service_accounts, identities and %s",
				quoted(p.key.Value), addUpKey)
		}
	}
	if len(d.errs) == 0 {
		d.errs = findConflicts(doc.entries)
	}
	if len(d.errs) == 0 && !confirmed {
		d.errs = findOverlap(doc.identities)
	}
	return doc, d.errs
}

func (d *decoder) readEntries(list *yaml.Node) []entry {
	if isNull(list) {
		return nil
	}
	if list.Kind != yaml.SequenceNode {
		d.addError(list, "tokens must be a list; `coordsvc token new` adds entries to it")
		return nil
	}
	entries := make([]entry, 0, len(list.Content))
	for i, node := range list.Content {
		d.subject = fmt.Sprintf("token %d%s: ", i+1, nameOf(node))
		entries = append(entries, d.readEntry(node))
		d.subject = ""
	}
	return entries
}

// readEntry reads one token of the list.
func (d *decoder) readEntry(node *yaml.Node) entry {
	e := entry{line: node.Line}
	fields := map[string]*yaml.Node{}
	for _, p := range d.mapping(node, "must be a mapping of keys to values, as `coordsvc token new` writes it") {
		fields[p.key.Value] = p.value
		d.field(&e, p.key, p.value)
	}
	for _, key := range []string{"id", "name", "scope", "hash", "created_at"} {
		if fields[key] == nil && resolved(node).Kind == yaml.MappingNode {
			d.addError(node, "%s is missing; `coordsvc token new` writes whole entries", key)
		}
	}
	d.validate(e.Principal, fields)
	return e
}

// validate validates a principal, and records each error at the line of its field.
func (d *decoder) validate(p Principal, fields map[string]*yaml.Node) {
	for _, f := range p.validate() {
		if at := fields[f.key]; at != nil && !d.hasError(at) {
			d.addError(at, "%s: %s", f.key, f.detail)
		}
	}
}

// hasError reports whether the node's line already has an error, so that one mistake is not reported twice.
func (d *decoder) hasError(node *yaml.Node) bool {
	for _, f := range d.errs {
		if f.line == node.Line {
			return true
		}
	}
	return false
}

func (d *decoder) field(e *entry, key, value *yaml.Node) {
	if d.readCommonField(&e.Principal, key, value) {
		return
	}
	switch key.Value {
	case "id":
		e.id = d.text("id", value)
		e.Origin = parseOrigin(value.LineComment)
		if !validID(e.id) {
			d.addError(value, "id must be %d characters of %s, as in the token behind %s", idLength, alphabet, prefix)
		}
	case "name":
		e.Name = d.text("name", value)
	case "instances":
		e.Instances = d.texts("instances", value)
	case "hash":
		d.readHash(e, value)
	case "created_at":
		var err error
		if e.CreatedAt, err = time.Parse(time.RFC3339, d.text("created_at", value)); err != nil {
			d.addError(value, "created_at must be a time such as 2026-01-02T03:04:05Z")
		}
	case "expires_at":
		var err error
		if e.ExpiresAt, err = ParseExpiry(d.text("expires_at", value)); err != nil {
			d.addError(value, "expires_at %v", err)
		}
	default:
		d.addError(key, "%s is not a key of a token; the keys are id, name, scope, groups, instances, hash, created_at, "+
			"expires_at, group_patterns and rate_limit", quoted(key.Value))
	}
}

// readCommonField reads a key that all kinds of entry share, such as scope or groups. It returns false for any other
// key.
func (d *decoder) readCommonField(p *Principal, key, value *yaml.Node) bool {
	switch key.Value {
	case "scope":
		p.Scope = Scope(d.text(key.Value, value))
	case "groups":
		p.Groups = d.texts(key.Value, value)
	case "group_patterns":
		p.GroupPatterns = d.texts(key.Value, value)
	case "rate_limit":
		p.RateLimit = d.rateLimit(value)
	default:
		return false
	}
	return true
}

func (d *decoder) rateLimit(value *yaml.Node) int {
	limit, err := ParseRateLimit(d.text("rate_limit", value))
	if err != nil {
		d.addError(value, "rate_limit %v", err)
	}
	return limit
}

// readHash reads the hash of a token. It never quotes the value in an error, because it may be a token that was pasted
// by mistake.
func (d *decoder) readHash(e *entry, value *yaml.Node) {
	digits, found := strings.CutPrefix(d.text("hash", value), "sha256:")
	sum, err := hex.DecodeString(digits)
	if !found || err != nil || len(sum) != len(e.hash) {
		d.addError(value, "hash must be sha256: and %d hexadecimal digits, the SHA-256 of the token", 2*len(e.hash))
		return
	}
	e.hash = hash(sum)
}

// findConflicts finds the conflicts between entries that are each valid by themselves.
func findConflicts(entries []entry) []lineError {
	var faults []lineError
	byID := map[string]int{}
	byName := map[string]int{}
	for i, e := range entries {
		if j, found := byID[e.id]; found {
			faults = append(faults, lineError{
				e.line,
				fmt.Sprintf("%s and %s have the same id %q; remove one, or replace one with `coordsvc token new`",
					entries[j].label(j), e.label(i), e.id),
			})
		}
		byID[e.id] = i
		j, found := byName[e.Name]
		if found && !e.SameRights(entries[j].Principal) {
			faults = append(faults, lineError{
				e.line,
				fmt.Sprintf("%s and %s have one name but differ in scope, groups or instances; "+
					"tokens of one name are one principal: make them equal, or give one another name",
					entries[j].label(j), e.label(i)),
			})
		}
		if !found {
			byName[e.Name] = i
		}
	}
	return faults
}

// label returns the name of the entry at an index, for error messages.
func (e entry) label(index int) string {
	if e.line == 0 {
		return fmt.Sprintf("the new token (%s)", quoted(e.Name))
	}
	return fmt.Sprintf("token %d (%s, line %d)", index+1, quoted(e.Name), e.line)
}
