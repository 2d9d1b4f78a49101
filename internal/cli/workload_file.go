package cli

import (
	"cmp"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/coordsvc/coordsvc/client/rest"
)

// declaration is one document of a workload file.
type declaration struct {
	origin

	group   string
	request rest.WorkloadRequest
	// edited is sent instead of request, unless it is nil. It is the service's own response with some changes, so it
	// also has the settings that this command does not know.
	edited map[string]jsontext.Value
	// lists has the unquoted items that contain a comma, such as `- stock, mail`.
	lists []string
}

type workloadDocument struct {
	Group         string             `yaml:"group"`
	Subscriptions []subscriptionItem `yaml:"subscriptions"`
	Jobs          jobItems           `yaml:"jobs"`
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

// jobItems has the period of each job of a workload file.
type jobItems map[string]fileDuration

// UnmarshalYAML implements yaml.Unmarshaler.
func (j *jobItems) UnmarshalYAML(node *yaml.Node) error {
	if node.Kind != yaml.MappingNode ||
		slices.ContainsFunc(node.Content, func(n *yaml.Node) bool { return n.ShortTag() == "!!null" }) {
		return errors.New("each job needs its period, as in jobs: {backup: 25h}")
	}
	return node.Decode((*map[string]fileDuration)(j))
}

func (r *setupReader) readWorkload(o origin) (declaration, error) {
	var doc workloadDocument
	if err := o.node.Decode(&doc); err != nil {
		return declaration{}, explainYAML(o.file, err)
	}
	if o.index("url") >= 0 {
		return declaration{}, fmt.Errorf("%s: a webhook needs its name, as in `webhook: chat`", o.at("url"))
	}
	settings, err := readSettings(doc.Settings)
	if err != nil {
		return declaration{}, explainYAML(o.file, err)
	}
	doc.Group = cmp.Or(strings.TrimSpace(doc.Group), r.group)
	if doc.Group == "" || doc.Subscriptions == nil && doc.Jobs == nil {
		return declaration{}, fmt.Errorf("%s: each workload needs group and subscriptions, which may be [], or jobs", o.at("group"))
	}
	w := doc.declaration(settings)
	w.origin = o
	return w, cmp.Or(r.refuseVariables(o, "group", w.group),
		r.refuseVariables(o, "subscriptions", w.request.Subscriptions...),
		r.refuseVariables(o, "jobs", slices.Sorted(maps.Keys(doc.Jobs))...))
}

func (doc *workloadDocument) declaration(settings rest.WorkloadRequest) declaration {
	w := declaration{group: doc.Group, request: settings}
	w.request.Jobs = &map[string]float64{} // without the key, a deleted job would stay
	for name, period := range doc.Jobs {
		(*w.request.Jobs)[strings.TrimSpace(name)] = float64(period)
	}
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

func readResponse(o origin, text string) (declaration, error) {
	var response rest.Workload
	var request rest.WorkloadRequest
	strict := json.NewDecoder(strings.NewReader(text))
	strict.DisallowUnknownFields()
	if err := cmp.Or(strict.Decode(&response), json.Unmarshal([]byte(text), &request)); err != nil {
		return declaration{}, fmt.Errorf("%s: %w", o.file, err)
	}
	request.Jobs = cmp.Or(request.Jobs, &map[string]float64{})
	request.Source = nil // only --source says that
	return declaration{origin: o, group: response.Group, request: request}, nil
}
