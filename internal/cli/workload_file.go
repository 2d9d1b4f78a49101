package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/coordsvc/coordsvc/client/rest"
)

// declaration is one document of a workload file.
type declaration struct {
	group   string
	request rest.WorkloadRequest
	// lists has the unquoted items that contain a comma, such as `- stock, mail`.
	lists []string
}

type workloadDocument struct {
	Group         string             `yaml:"group"`
	Subscriptions []subscriptionItem `yaml:"subscriptions"`
	// Settings has all other keys.
	Settings map[string]yaml.Node `yaml:",inline"`
}

// subscriptionItem is one item of a workload file's subscriptions.
type subscriptionItem struct {
	text   string
	quoted bool
}

// UnmarshalYAML implements yaml.Unmarshaler.
func (n *subscriptionItem) UnmarshalYAML(node *yaml.Node) error {
	n.quoted = node.Style != 0
	return node.Decode(&n.text)
}

// bareRange finds a range in a list in brackets, where YAML takes its brace for a mapping.
var bareRange = regexp.MustCompile(`[\[,]\s*[\w./-]*\{\d+\.\.\d+\}`)

// readWorkloadFiles reads all files first, so that a mistake in any of them changes nothing. group is for the
// documents that name none.
func readWorkloadFiles(files []string, group string, stdin io.Reader) (all []declaration, _ error) {
	if len(files) == 0 {
		return nil, usageError("--file is missing; give a file, or - for standard input")
	}
	seen := map[string]bool{}
	for _, file := range files {
		declared, err := readWorkloads(file, group, stdin)
		if err != nil {
			return nil, err
		}
		for _, w := range declared {
			if seen[w.group] {
				return nil, usageError("%s: the group %q appears twice; keep one", file, w.group)
			}
			seen[w.group] = true
		}
		all = append(all, declared...)
	}
	return all, nil
}

// explainYAML rewords an error of the YAML decoder for the author of the file.
func explainYAML(file string, err error) error {
	text := strings.NewReplacer("into []cli.subscriptionItem", "into a list: [a, b]",
		"cannot unmarshal !!seq into cli.workloadDocument", "this is a list; separate workloads with a line ---",
		"cli.workloadDocument", "a workload").Replace(err.Error())
	return usageError("%s: %s; see `coordsvc workload apply --help`", file, text)
}

func readWorkloads(file, group string, stdin io.Reader) (all []declaration, err error) {
	text, err := readText(file, stdin)
	if err != nil {
		return nil, err
	}
	if isResponse(text) {
		return readResponse(file, text)
	}
	decoder := yaml.NewDecoder(strings.NewReader(text))
	for {
		var doc *workloadDocument
		switch err := decoder.Decode(&doc); {
		case errors.Is(err, io.EOF) && len(all) == 0:
			return nil, usageError("%s declares no workload", file)
		case errors.Is(err, io.EOF):
			return all, nil
		case err != nil && bareRange.MatchString(text):
			return nil, usageError(`%s: %w. Inside [ ], put a range in quotes: ["a-{0..3}"]`, file, err)
		case err != nil:
			return nil, explainYAML(file, err)
		case doc == nil: // an empty document
			continue
		}
		settings, err := readSettings(doc.Settings)
		if err != nil {
			return nil, explainYAML(file, err)
		}
		doc.Group = cmp.Or(strings.TrimSpace(doc.Group), group)
		if doc.Group == "" || doc.Subscriptions == nil {
			return nil, usageError("%s: each workload needs group and subscriptions", file)
		}
		all = append(all, doc.declaration(settings))
	}
}

func (doc *workloadDocument) declaration(settings rest.WorkloadRequest) declaration {
	w := declaration{group: doc.Group, request: settings}
	w.request.Subscriptions = []string{}
	for _, item := range doc.Subscriptions {
		name := strings.TrimSpace(item.text)
		w.request.Subscriptions = append(w.request.Subscriptions, name)
		if !item.quoted && strings.Contains(name, ",") {
			w.lists = append(w.lists, name)
		}
	}
	return w
}

// isResponse reports whether a text is the API's own JSON, which `workload get -o json` prints.
func isResponse(text string) bool {
	var marks struct{ Counts *rest.WorkloadCounts }
	return json.Unmarshal([]byte(text), &marks) == nil && marks.Counts != nil
}

func readResponse(file, text string) ([]declaration, error) {
	var response rest.Workload
	var request rest.WorkloadRequest
	strict := json.NewDecoder(strings.NewReader(text))
	strict.DisallowUnknownFields()
	if err := cmp.Or(strict.Decode(&response), json.Unmarshal([]byte(text), &request)); err != nil {
		return nil, usageError("%s: %w", file, err)
	}
	return []declaration{{group: response.Group, request: request}}, nil
}
