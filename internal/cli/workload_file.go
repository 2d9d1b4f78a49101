package cli

import (
	"bytes"
	"errors"
	"io"
	"os"
	"reflect"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/cli/parse"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
)

// declaration is one document of a workload file.
type declaration struct {
	group   string
	request rest.WorkloadRequest
}

type workloadDocument struct {
	Group         string           `yaml:"group"`
	Subscriptions []string         `yaml:"subscriptions"`
	AlertAfter    *fileDuration    `yaml:"alert_after"`
	StartWithin   *fileDuration    `yaml:"start_within"`
	ReturnWithin  *fileDuration    `yaml:"return_within"`
	ReportWithin  *fileDuration    `yaml:"report_within"`
	Place         *bool            `yaml:"place"`
	WhenCutOff    *rest.WhenCutOff `yaml:"when_cut_off"`
}

// fileDuration is written as in the settings file, and kept in seconds.
type fileDuration float64

// UnmarshalYAML implements yaml.Unmarshaler.
func (d *fileDuration) UnmarshalYAML(node *yaml.Node) error {
	length, err := parse.Length(node.Value)
	if err != nil {
		return usageError("line %d: %q is not a duration such as 30s or 5m", node.Line, node.Value)
	}
	*d = fileDuration(length.Seconds())
	return nil
}

// bareRange finds a range in a list in brackets, where YAML takes its brace for a mapping.
var bareRange = regexp.MustCompile(`[\[,]\s*[\w./-]*\{\d+\.\.\d+\}`)

// readWorkloadFiles reads all files first, so that a mistake in any of them changes nothing.
func readWorkloadFiles(files []string, stdin io.Reader) (all []declaration, _ error) {
	if len(files) == 0 {
		return nil, usageError("--file is missing; give a file, or - for standard input")
	}
	seen := map[string]bool{}
	for _, file := range files {
		declared, err := readWorkloads(file, stdin)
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

var unknownField = regexp.MustCompile(`field (\S+) not found in type cli.workloadDocument`)

// explainYAML words the decoder's error for the author of the file.
func explainYAML(err error) string {
	var keys []string
	for field := range reflect.TypeFor[workloadDocument]().Fields() {
		keys = append(keys, field.Tag.Get("yaml"))
	}
	text := unknownField.ReplaceAllStringFunc(err.Error(), func(found string) string {
		key := unknownField.FindStringSubmatch(found)[1]
		if meant := spelling.NearMiss(key, keys); meant != "" {
			return "field " + key + " not found (did you mean " + meant + "?)"
		}
		return "field " + key + " not found"
	})
	return strings.NewReplacer("into []string", "into a list: [a, b]",
		"cannot unmarshal !!seq into cli.workloadDocument", "this is a list; separate workloads with a line ---",
		"cli.workloadDocument", "a workload").Replace(text)
}

func readWorkloads(file string, stdin io.Reader) (all []declaration, err error) {
	var text []byte
	if file == "-" {
		text, err = io.ReadAll(stdin)
	} else {
		text, err = os.ReadFile(file)
	}
	if err != nil {
		return nil, usageError("--file: %w", err)
	}
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	decoder.KnownFields(true)
	for {
		var doc *workloadDocument
		switch err := decoder.Decode(&doc); {
		case errors.Is(err, io.EOF) && len(all) == 0:
			return nil, usageError("%s declares no workload", file)
		case errors.Is(err, io.EOF):
			return all, nil
		case err != nil && bareRange.Match(text):
			return nil, usageError(`%s: %w. Inside [ ], put a range in quotes: ["a-{0..3}"]`, file, err)
		case err != nil:
			return nil, usageError("%s: %s; see `coordsvc workload apply --help`", file, explainYAML(err))
		case doc == nil: // an empty document
			continue
		}
		doc.Group = strings.TrimSpace(doc.Group)
		if doc.Group == "" || doc.Subscriptions == nil {
			return nil, usageError("%s: each workload needs group and subscriptions", file)
		}
		for i, name := range doc.Subscriptions {
			doc.Subscriptions[i] = strings.TrimSpace(name)
		}
		all = append(all, declaration{doc.Group, rest.WorkloadRequest{
			Subscriptions: doc.Subscriptions, Place: doc.Place, WhenCutOff: doc.WhenCutOff,
			AlertAfterSeconds: (*float64)(doc.AlertAfter), StartWithinSeconds: (*float64)(doc.StartWithin),
			ReturnWithinSeconds: (*float64)(doc.ReturnWithin),
			ReportWithinSeconds: (*float64)(doc.ReportWithin),
		}})
	}
}
