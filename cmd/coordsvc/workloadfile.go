package main

import (
	"bytes"
	"errors"
	"io"
	"os"
	"regexp"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/coordsvc/coordsvc/client/rest"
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
	length, err := time.ParseDuration(node.Value)
	if err != nil {
		return usageError("line %d: %q is not a duration such as 30s or 5m", node.Line, node.Value)
	}
	*d = fileDuration(length.Seconds())
	return nil
}

// bareRange finds a range in a list in brackets, where YAML takes its brace for a mapping.
var bareRange = regexp.MustCompile(`[\[,]\s*[\w./-]*\{\d+\.\.\d+\}`)

// readWorkloads reads all documents first, so that a mistake in the file changes nothing.
func readWorkloads(file string, stdin io.Reader) (all []declaration, err error) {
	var text []byte
	switch file {
	case "":
		return nil, usageError("--file is missing; give a file, or - for standard input")
	case "-":
		text, err = io.ReadAll(stdin)
	default:
		text, err = os.ReadFile(file)
	}
	if err != nil {
		return nil, usageError("--file: %w", err)
	}
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	decoder.KnownFields(true)
	for seen := map[string]bool{}; ; {
		var doc *workloadDocument
		switch err := decoder.Decode(&doc); {
		case errors.Is(err, io.EOF) && len(all) == 0:
			return nil, usageError("%s declares no workload", file)
		case errors.Is(err, io.EOF):
			return all, nil
		case err != nil && bareRange.Match(text):
			return nil, usageError(`%s: %w. Inside [ ], put a range in quotes: ["a-{0..3}"]`, file, err)
		case err != nil:
			return nil, usageError("%s: %s; see `coordsvc workload apply --help`", file,
				strings.NewReplacer(" in type main.workloadDocument", "", "into []string", "into a list: [a, b]").
					Replace(err.Error()))
		case doc == nil: // an empty document
			continue
		}
		doc.Group = strings.TrimSpace(doc.Group)
		if doc.Group == "" || doc.Subscriptions == nil {
			return nil, usageError("%s: each workload needs group and subscriptions", file)
		} else if seen[doc.Group] {
			return nil, usageError("%s: the group %q appears twice; keep one", file, doc.Group)
		}
		seen[doc.Group] = true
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
