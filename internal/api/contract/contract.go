// Package contract reads openapi.yaml, which is the only list of the API's calls. Its x-coordsvc keys say which tokens
// may make a call, whether a standby may repeat it, and whether it needs the leader. CONTRIBUTING.md explains how to
// add one.
package contract

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/coordsvc/coordsvc/internal/auth"
)

// Covers is the rule that decides whether a token that is limited to some groups or instances may make a call.
type Covers string

const (
	// All requires a token that is limited to neither groups nor instances.
	All Covers = "all"
	// Group requires a token that includes the group, and is not limited to some instances.
	Group Covers = "group"
	// Peers requires a token that includes the group, even if it is limited to some instances.
	Peers Covers = "peers"
	// Instance requires a token that includes both the group and the instance.
	Instance Covers = "instance"
	// Candidate is like Instance, for an identity in an election: the instance ID, optionally followed by a slash and a
	// suffix.
	Candidate Covers = "candidate"
	// Nothing accepts every token with the right scope, because the handler of a batch checks each item itself.
	Nothing Covers = "nothing"
)

// Binding says where a request names its group and instance, so that they can be checked against the caller's token.
type Binding struct {
	Covers Covers `yaml:"covers"`
	// Group and Instance are fields of the request, such as query.group, path.instance_id or body.group.
	Group    string `yaml:"group"`
	Instance string `yaml:"instance"`
	// Default is the group of a request that names none. Without it, such a request concerns all groups.
	Default string `yaml:"default"`
	// Record is set if the path has a record's ID, and names the kind of record. The group and instance are then taken
	// from that record.
	Record string `yaml:"record"`
	// Narrows is true if a token that is limited to some groups may omit the group. The handler must then return only
	// those groups' records.
	Narrows bool `yaml:"narrows"`
}

// Call is one operation in openapi.yaml.
type Call struct {
	// Method is in upper case, and Path has its parameters in braces.
	Method, Path string `yaml:"-"`

	Summary string `yaml:"summary"`
	// Parameters include those that all calls of the path share.
	Parameters []*Parameter     `yaml:"parameters"`
	Request    *Body            `yaml:"requestBody"`
	Responses  map[string]*Body `yaml:"responses"`

	ID      string       `yaml:"operationId"`
	Scopes  []auth.Scope `yaml:"x-coordsvc-scopes"`
	Binding Binding      `yaml:"x-coordsvc-binding"`
	// Repeatable is true if the call is idempotent, as every read is.
	Repeatable bool `yaml:"x-coordsvc-repeatable"`
	// Local is true if each replica serves the path itself, instead of forwarding it to the leader. The path must have
	// no parameters.
	Local bool `yaml:"x-coordsvc-local"`
	// Audit is the call's action name in the audit log, or "none". Every call except a read has one.
	Audit string `yaml:"x-coordsvc-audit"`
}

// Permits reports whether a scope may make the call.
func (c *Call) Permits(s auth.Scope) bool { return slices.ContainsFunc(c.Scopes, s.Allows) }

// Audited reports whether the audit records the call when an operator makes it.
func (c *Call) Audited() bool { return c.Audit != "" && c.Audit != "none" }

// Contract is the parsed openapi.yaml. It never changes, so several services in one process may share it.
type Contract struct {
	Text  []byte
	Title string
	// Tags are in the document's order, and Schemas are sorted.
	Tags, Schemas []string
	// Calls are keyed by the names of their handlers.
	Calls      map[string]*Call
	local      map[string]bool
	repeatable []string
}

type document struct {
	Info struct {
		Title string `yaml:"title"`
	} `yaml:"info"`
	Tags []struct {
		Name string `yaml:"name"`
	} `yaml:"tags"`
	Paths map[string]struct {
		Parameters []*Parameter     `yaml:"parameters"`
		Calls      map[string]*Call `yaml:",inline"`
	} `yaml:"paths"`
	Components components `yaml:"components"`
}

// Read parses the contract. It fails if a call lacks a required x-coordsvc key.
func Read(spec []byte) (*Contract, error) {
	var doc document
	if err := yaml.Unmarshal(spec, &doc); err != nil {
		return nil, fmt.Errorf("read the contract: %w", err)
	}
	c := &Contract{
		Text: spec, Title: doc.Info.Title, Schemas: slices.Sorted(maps.Keys(doc.Components.Schemas)),
		Calls: map[string]*Call{}, local: map[string]bool{},
	}
	for _, tag := range doc.Tags {
		c.Tags = append(c.Tags, tag.Name)
	}
	for route, item := range doc.Paths {
		for method, call := range item.Calls {
			if len(call.Scopes) == 0 || !call.Binding.complete() {
				return nil, fmt.Errorf("%s needs x-coordsvc-scopes and a complete x-coordsvc-binding", call.ID)
			}
			if method != "get" && call.Audit == "" {
				return nil, fmt.Errorf("%s needs x-coordsvc-audit", call.ID)
			}
			call.Method = strings.ToUpper(method)
			call.Path = route
			call.Parameters = slices.Concat(item.Parameters, call.Parameters)
			doc.Components.resolveCall(call)
			c.Calls[HandlerName(call.ID)] = call
			if call.Local {
				c.local[route] = true
			}
			if call.Repeatable {
				c.repeatable = append(c.repeatable, call.Method+parameter.ReplaceAllString(route, "*"))
			}
		}
	}
	return c, nil
}

// HandlerName is the name that the generator gives to an operation.
func HandlerName(id string) string { return strings.ToUpper(id[:1]) + id[1:] }

var parameter = regexp.MustCompile(`\{\w+\}`)

// SortedCalls returns the calls by path and method.
func (c *Contract) SortedCalls() []*Call {
	return slices.SortedFunc(maps.Values(c.Calls), func(a, b *Call) int {
		return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(a.Method, b.Method))
	})
}

func (b *Binding) complete() bool {
	switch b.Covers {
	case All, Nothing:
		return *b == Binding{Covers: b.Covers}
	case Group, Peers:
		return b.Narrows || b.Record != "" || b.Group != ""
	case Instance, Candidate:
		return b.Record != "" || b.Group != "" && b.Instance != ""
	}
	return false
}

// Local reports whether each replica serves a path itself, whatever the method.
func (c *Contract) Local(route string) bool { return c.local[route] }

// Repeatable reports whether a request may be retried after its response was lost.
func (c *Contract) Repeatable(method, escapedPath string) bool {
	request := method + escapedPath
	return method == http.MethodGet || method == http.MethodHead || slices.Contains(c.repeatable, request) ||
		slices.ContainsFunc(c.repeatable, func(pattern string) bool {
			matches, _ := path.Match(pattern, request) // routes have no special characters
			return matches
		})
}
