package cli

import (
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/coordsvc/coordsvc/internal/model/spelling"
)

// parseDocuments returns the objects of a file. Valid JSON is read as JSON, because YAML refuses some of its escapes.
func parseDocuments(file, text string) ([]*yaml.Node, error) {
	documents, notJSON := parseJSON(text)
	if notJSON == nil {
		return documents, nil
	}
	documents, err := parseYAML(text)
	switch {
	case err == nil:
		return documents, nil
	case strings.EqualFold(filepath.Ext(file), ".json"):
		return nil, fmt.Errorf("%s: %w", file, notJSON)
	case bareBrace.MatchString(text):
		return nil, fmt.Errorf(`%s: %w. Inside [ ] or { }, put a range or a variable in quotes: ["a-{0..3}"]`, file, err)
	}
	return nil, explainYAML(file, err)
}

// bareBrace finds a range or a variable in brackets or braces, where YAML takes its brace for a mapping.
var bareBrace = regexp.MustCompile(`[\[,]\s*[\w./-]*(\{\d+\.\.\d+\}|\$\{)|: *\{[^"'\n]*\$\{`)

func parseYAML(text string) (documents []*yaml.Node, _ error) {
	for decoder := yaml.NewDecoder(strings.NewReader(text)); ; {
		var document yaml.Node
		if err := decoder.Decode(&document); errors.Is(err, io.EOF) {
			return documents, nil
		} else if err != nil {
			return nil, err //nolint:wrapcheck // the caller rewords it
		}
		documents = append(documents, document.Content[0])
	}
}

var separator = regexp.MustCompile(`(?m)^--- *$`)

// parseJSON returns the JSON values of a text as YAML nodes, which carry the lines for error messages.
func parseJSON(text string) ([]*yaml.Node, error) {
	text = separator.ReplaceAllString(text, "")
	decoder := jsontext.NewDecoder(strings.NewReader(text), jsontext.AllowDuplicateNames(true))
	open := []*yaml.Node{{}} // the first collects the documents
	line, counted := 1, 0
	for {
		token, err := decoder.ReadToken()
		offset := decoder.InputOffset()
		if syntax, is := errors.AsType[*jsontext.SyntacticError](err); is {
			offset, err = syntax.ByteOffset, syntax.Err
		}
		line += strings.Count(text[counted:max(counted, int(offset))], "\n")
		counted = int(offset)
		if errors.Is(err, io.EOF) {
			return open[0].Content, nil
		} else if err != nil {
			return nil, fmt.Errorf("line %d: this is not JSON: %w", line, err)
		}
		if kind := token.Kind(); kind == '}' || kind == ']' {
			open = open[:len(open)-1]
			continue
		}
		node := nodeOf(token, line)
		parent := open[len(open)-1]
		parent.Content = append(parent.Content, node)
		if node.Kind != yaml.ScalarNode {
			open = append(open, node)
		}
	}
}

func nodeOf(token jsontext.Token, line int) *yaml.Node {
	node := &yaml.Node{Kind: yaml.ScalarNode, Value: token.String(), Line: line}
	switch token.Kind() { //nolint:exhaustive // the decoder finds the type of a number or a boolean by itself
	case '{':
		return &yaml.Node{Kind: yaml.MappingNode, Tag: "!!map", Line: line}
	case '[':
		return &yaml.Node{Kind: yaml.SequenceNode, Tag: "!!seq", Line: line}
	case '"':
		node.Tag, node.Style = "!!str", yaml.DoubleQuotedStyle
	case 'n':
		node.Tag = "!!null"
	}
	return node
}

// checkShape finds the mistakes that would be costly to decode, because the decoder compares every pair of keys, and
// copies the value of each alias.
func checkShape(o origin) error {
	const mostKeys, mostAliases = 1000, 1000
	aliases := 0
	for pending := []*yaml.Node{o.node}; len(pending) > 0; pending = pending[1:] {
		node := pending[0]
		pending = append(pending, node.Content...)
		if node.Kind == yaml.AliasNode {
			aliases++
		}
		key := repeatedKey(node)
		switch {
		case key != nil && node == o.node:
			return fmt.Errorf("%s: line %d: %s appears twice; remove one, or put a line --- between two objects",
				o.file, key.Line, key.Value)
		case key != nil:
			return fmt.Errorf("%s: line %d: %s appears twice; remove one", o.file, key.Line, key.Value)
		case aliases > mostAliases, node.Kind == yaml.MappingNode && len(node.Content) > 2*mostKeys:
			return fmt.Errorf("%s: line %d: an object may have at most %d keys and %d aliases",
				o.file, node.Line, mostKeys, mostAliases)
		}
	}
	return nil
}

func repeatedKey(node *yaml.Node) *yaml.Node {
	if node.Kind != yaml.MappingNode {
		return nil
	}
	seen := map[string]bool{}
	for pair := range slices.Chunk(node.Content, 2) {
		if seen[pair[0].Value] {
			return pair[0]
		}
		seen[pair[0].Value] = true
	}
	return nil
}

// explainYAML rewords an error of the YAML decoder for the author of the file.
func explainYAML(file string, err error) error {
	text := strings.NewReplacer(
		"into []cli.subscriptionItem", "into a list: [a, b]", "into []string", "into a list: [a, b]",
		"cannot construct !!seq into cli.workloadDocument", "this is a list; separate the objects with a line ---",
		"cli.workloadDocument", "a workload", "map[string]string", "names with values",
		"cannot construct", "cannot read", "construct errors: ", "", "yaml: ", "").Replace(err.Error())
	return fmt.Errorf("%s: %s; see `coordsvc apply --help`", file, text)
}

// oddSpace finds a character that looks like a space, in a place where YAML needs a real one.
var oddSpace = regexp.MustCompile(`(?m)^ *(\t)\s*[^\s#]|^(?: *|[ \w"-]*:| *-)([\x{a0}\x{202f}])`)

// withOddSpace adds a likely cause to the error of a file, which its author cannot see in an editor.
func withOddSpace(err error, text string) error {
	found := oddSpace.FindStringSubmatchIndex(text)
	if err == nil || found == nil || strings.HasPrefix(text, "{") && found[2] >= 0 { // JSON may have tabs
		return err
	}
	character := "a no-break space"
	if found[2] >= 0 {
		character = "a tab"
	}
	first, _, _ := strings.Cut(err.Error(), "\n")
	return fmt.Errorf("%s. Line %d has %s; use ordinary spaces", strings.TrimSuffix(first, "; see `coordsvc apply --help`"),
		1+strings.Count(text[:found[0]], "\n"), character)
}

// abridgedError shows only the first lines of an error, because one slip in a generated file repeats for each object.
type abridgedError struct{ error }

func (e abridgedError) Unwrap() error { return e.error }

func (e abridgedError) Error() string {
	const mostLines, longestLine = 10, 400
	lines := strings.Split(e.error.Error(), "\n")
	shown := lines[:min(len(lines), mostLines)]
	for i, line := range shown {
		shown[i] = spelling.Shorten(line, longestLine)
	}
	text := strings.Join(shown, "\n")
	if more := len(lines) - len(shown); more > 0 {
		text += "\nand " + spelling.WithCommas(more) + " more"
	}
	return text
}
