package cli

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

// setup has the objects of some files.
type setup struct {
	workloads []declaration
	webhooks  []webhookDeclaration
}

// origin is the document that declares an object. Its file is "" if the object comes from a command's arguments.
type origin struct {
	file string
	node *yaml.Node
}

// at returns the file and the line of a key, or of the document if it lacks that key.
func (o origin) at(key string) string {
	line := o.node.Line
	if i := o.index(key); i >= 0 {
		line = o.node.Content[i].Line
	}
	return fmt.Sprintf("%s: line %d", o.file, line)
}

// index returns the position of a key in the document's mapping, or -1.
func (o origin) index(key string) int {
	for i := 0; o.node.Kind == yaml.MappingNode && i < len(o.node.Content); i += 2 {
		if o.node.Content[i].Value == key {
			return i
		}
	}
	return -1
}

// locate adds the file and the line to the service's refusal of an object. nameKey is the key with the object's name.
func (o origin) locate(nameKey, name string, err error) error {
	refused, is := errors.AsType[*apiError](err)
	switch {
	case err == nil:
		return nil
	case o.file == "":
		return fmt.Errorf("%s: %w", name, err)
	case !is || len(refused.errors) == 0:
		return fmt.Errorf("%s: %s: %w", o.at(nameKey), name, err)
	}
	var lines []string
	for _, field := range refused.errors {
		key, _, _ := strings.Cut(strings.TrimPrefix(field.Pointer, "/"), "/")
		key = strings.TrimSuffix(key, "_seconds")
		lines = append(lines, fmt.Sprintf("%s: %s: %s %s", o.at(key), name, key, field.Detail))
	}
	return &exitError{exitRefused, errors.New(strings.Join(lines, "\n"))}
}

// setupReader reads files and directories.
type setupReader struct {
	setup

	stdin  io.Reader
	getenv func(string) string
	// group is for the workloads that name none.
	group string
	// skipsWebhooks leaves the webhooks out, so that their variables are not needed.
	skipsWebhooks bool
	// included has the files that a webhook takes a value from. In a directory, they need not declare anything.
	included []string
	// skipped has the positions of the documents that are meant for Kubernetes.
	skipped []string
}

// readAll reads all paths before anything changes, and reports the mistakes of all files.
func (r *setupReader) readAll(paths []string) error {
	if len(paths) == 0 {
		return usageError("--file is missing; give a file, a directory, or - for standard input")
	}
	var wrong []error
	for _, path := range paths {
		wrong = append(wrong, r.readPath(path))
	}
	if errors.Join(wrong...) == nil && len(r.workloads)+len(r.webhooks) == 0 {
		return usageError("%w", r.declaresNothing(strings.Join(paths, ", ")))
	}
	first := map[string]origin{}
	checkUnique := func(key, name string, o origin) {
		if earlier, seen := first[key+" "+name]; seen {
			wrong = append(wrong, fmt.Errorf("%s: the %s %q appears twice, also in %s; keep one",
				o.at(key), key, name, earlier.at(key)))
		}
		first[key+" "+name] = o
	}
	for i := range r.workloads {
		checkUnique("group", r.workloads[i].group, r.workloads[i].origin)
	}
	for i := range r.webhooks {
		checkUnique(webhookKey, r.webhooks[i].name, r.webhooks[i].origin)
	}
	if err := errors.Join(wrong...); err != nil {
		return usageError("%w", abridgedError{err})
	}
	return nil
}

func (r *setupReader) readPath(path string) error {
	files, err := filesIn(path)
	if err != nil {
		return err
	}
	found := func() int { return len(r.workloads) + len(r.webhooks) + len(r.skipped) }
	before := found()
	wrong := make([]error, len(files))
	for i, file := range files {
		wrong[i] = r.readFile(file)
	}
	for i, file := range files {
		if wrong[i] != nil && slices.Contains(r.included, realPath(file)) {
			wrong[i] = nil
		}
	}
	if err := errors.Join(wrong...); err != nil || found() > before {
		return err
	}
	return r.declaresNothing(path)
}

func (r *setupReader) declaresNothing(path string) error {
	if r.skipsWebhooks {
		return fmt.Errorf("%s declares no workload", path)
	}
	return fmt.Errorf("%s declares no workload and no webhook", path)
}

func (r *setupReader) readFile(file string) error {
	text, err := readText(file, r.stdin)
	if err != nil {
		return err
	}
	documents, err := parseDocuments(file, text)
	for i := 0; err == nil && i < len(documents); i++ {
		err = r.readDocument(origin{file, documents[i]}, text)
	}
	return withOddSpace(err, text)
}

func (r *setupReader) readDocument(o origin, fileText string) error {
	has := func(key string) bool { return o.index(key) >= 0 }
	isWebhook := has(webhookKey)
	// A kustomization may leave both keys out.
	isForKubernetes := has("apiVersion") && has("kind") || strings.HasPrefix(filepath.Base(o.file), "kustomization.")
	if isForKubernetes && !isWebhook && !has("group") {
		r.skipped = append(r.skipped, o.at("kind"))
		return nil
	}
	if err := checkShape(o); err != nil {
		return err
	}
	switch {
	case isWebhook && has("subscriptions"):
		return fmt.Errorf("%s: put a line --- between a webhook and a workload", o.at(webhookKey))
	case o.node.ShortTag() == "!!null", isWebhook && r.skipsWebhooks:
		return nil
	case isWebhook:
		w, err := r.readWebhook(o)
		r.webhooks = appendUnless(err, r.webhooks, w)
		return err
	case has("counts") && isResponse(fileText):
		w, err := readResponse(o, fileText)
		r.workloads = appendUnless(err, r.workloads, w)
		return err
	}
	w, err := r.readWorkload(o)
	r.workloads = appendUnless(err, r.workloads, w)
	return err
}

func appendUnless[T any](err error, list []T, item T) []T {
	if err != nil {
		return list
	}
	return append(list, item)
}
