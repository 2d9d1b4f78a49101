package cli

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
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
		return usageError("%w", err)
	}
	return nil
}

func (r *setupReader) readPath(path string) error {
	files, err := filesIn(path)
	if err != nil {
		return err
	}
	before := len(r.workloads) + len(r.webhooks)
	wrong := make([]error, len(files))
	for i, file := range files {
		wrong[i] = r.readFile(file)
	}
	for i, file := range files {
		if slices.Contains(r.included, file) {
			wrong[i] = nil
		}
	}
	if err := errors.Join(wrong...); err != nil || len(r.workloads)+len(r.webhooks) > before {
		return err
	}
	if r.skipsWebhooks {
		return fmt.Errorf("%s declares no workload", path)
	}
	return fmt.Errorf("%s declares no workload and no webhook", path)
}

// filesIn returns the YAML and JSON files in a directory and below it, except hidden ones. Any other path is returned
// as it is.
func filesIn(path string) (files []string, _ error) {
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return []string{path}, nil //nolint:nilerr // reading the file reports that error
	}
	err := fs.WalkDir(os.DirFS(path), ".", func(name string, entry fs.DirEntry, err error) error {
		switch isHidden := name != "." && strings.HasPrefix(entry.Name(), "."); {
		case err != nil:
			return fmt.Errorf("%s: %w", path, err)
		case isHidden && entry.IsDir():
			return fs.SkipDir
		case isHidden || entry.IsDir():
		case slices.Contains([]string{".yaml", ".yml", ".json"}, strings.ToLower(filepath.Ext(name))):
			files = append(files, filepath.Join(path, name))
		}
		return nil
	})
	return files, err //nolint:wrapcheck // it names the path
}

// bareBrace finds a range or a variable in brackets or braces, where YAML takes its brace for a mapping.
var bareBrace = regexp.MustCompile(`[\[,]\s*[\w./-]*\{\d+\.\.\d+\}|: *\{[^"'\n]*\$\{`)

func (r *setupReader) readFile(file string) error {
	text, err := readText(file, r.stdin)
	if err != nil {
		return err
	}
	for decoder := yaml.NewDecoder(strings.NewReader(text)); ; {
		var document yaml.Node
		switch err := decoder.Decode(&document); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil && bareBrace.MatchString(text):
			return fmt.Errorf(`%s: %w. Inside [ ] or { }, put a range or a variable in quotes: ["a-{0..3}"]`, file, err)
		case err != nil:
			return explainYAML(file, err)
		}
		if err := r.readDocument(origin{file, document.Content[0]}, text); err != nil {
			return err
		}
	}
}

func (r *setupReader) readDocument(o origin, fileText string) error {
	isWebhook := o.index(webhookKey) >= 0
	switch {
	case o.node.ShortTag() == "!!null", isWebhook && r.skipsWebhooks:
		return nil
	case isWebhook:
		w, err := r.readWebhook(o)
		r.webhooks = appendUnless(err, r.webhooks, w)
		return err
	case o.index("counts") >= 0 && isResponse(fileText):
		w, err := readResponse(o, fileText)
		r.workloads = appendUnless(err, r.workloads, w)
		return err
	}
	w, err := readWorkload(o, r.group)
	r.workloads = appendUnless(err, r.workloads, w)
	return err
}

func appendUnless[T any](err error, list []T, item T) []T {
	if err != nil {
		return list
	}
	return append(list, item)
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
