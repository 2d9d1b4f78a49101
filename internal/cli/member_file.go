package cli

import (
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/coordsvc/coordsvc/client/rest"
)

// readText reads a file, or standard input for "-". It accepts UTF-16 after a byte order mark, and any line ends.
func readText(file string, stdin io.Reader) (string, error) {
	var saved []byte
	var err error
	if file == "-" {
		saved, err = io.ReadAll(stdin)
	} else {
		saved, err = os.ReadFile(file)
	}
	if err != nil {
		return "", usageError("--file: %w", err)
	}
	text, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), saved)
	if err != nil || !utf8.Valid(text) || slices.Contains(text, 0) {
		return "", usageError("%s is not text in UTF-8; save it with that encoding", file)
	}
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(text)), nil
}

var (
	comment         = regexp.MustCompile(`(^|\s)#.*`)
	leadingComments = regexp.MustCompile(`^(\s*#.*\n)*`)
)

// nameLines leaves out empty lines and comments.
func nameLines(text string) (names []string) {
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(comment.ReplaceAllString(line, ""))
		if line != "" {
			names = append(names, line)
		}
	}
	return names
}

// memberTable has each member's config, or nil.
type memberTable map[string]any

func (t memberTable) add(name string, config any) error {
	name = strings.TrimSpace(name)
	if earlier, repeated := t[name]; repeated && !reflect.DeepEqual(earlier, config) {
		return fmt.Errorf("%q appears twice, with different configs; keep one", name)
	}
	t[name] = config
	return nil
}

// parseMembers tells JSON, CSV and lines apart by their content, because standard input has no file name.
func parseMembers(text string) (memberTable, error) {
	t := memberTable{}
	lines := nameLines(text)
	switch {
	case len(lines) == 0:
		return t, nil
	case strings.ContainsAny(lines[0][:1], "[{"):
		return t, t.addJSON([]byte(text))
	case strings.ContainsAny(lines[0], separators+`"`), isNameColumn(lines[0]):
		return t, t.addCSV(leadingComments.ReplaceAllString(text, ""), lines[0])
	}
	for _, name := range lines {
		t[name] = nil
	}
	return t, nil
}

var errJSONForm = errors.New(`JSON must be {"NAME": CONFIG}, ["NAME"], or [{"subscription": "NAME", "config": CONFIG}]`)

func (t memberTable) addJSON(text []byte) error {
	var whole json.RawMessage
	if err := json.Unmarshal(text, &whole); err != nil {
		return fmt.Errorf("this is not JSON: %w", err)
	}
	var byName map[string]json.RawMessage
	if json.Unmarshal(whole, &byName) == nil {
		for name, config := range byName {
			if wrapsAList := config[0] == '[' && (len(byName) == 1 || name == "items"); wrapsAList {
				return errJSONForm
			}
			t[name] = config
		}
		return nil
	}
	var names []string
	if json.Unmarshal(whole, &names) == nil {
		for _, name := range names {
			t[name] = nil
		}
		return nil
	}
	var members []rest.Member
	strict := json.NewDecoder(strings.NewReader(string(whole)))
	strict.DisallowUnknownFields() // a config without its wrapper would erase the stored one
	if strict.Decode(&members) != nil {
		return errJSONForm
	}
	for _, m := range members {
		if err := t.add(m.Subscription, m.Config); err != nil {
			return err
		}
	}
	return nil
}

// separators are those with which spreadsheets save CSV.
const separators = ",;\t"

func isNameColumn(heading string) bool {
	return slices.Contains([]string{"name", "subscription"}, strings.ToLower(strings.TrimSpace(heading)))
}

// addCSV makes a config of the other columns. Several columns need a heading, or the first member could be lost as one.
func (t memberTable) addCSV(text, firstLine string) error {
	reader := csv.NewReader(strings.NewReader(text))
	if i := strings.IndexAny(firstLine, separators); i >= 0 {
		reader.Comma = rune(firstLine[i])
	}
	reader.TrimLeadingSpace = reader.Comma != '\t'
	reader.FieldsPerRecord = -1
	rows, err := reader.ReadAll()
	if err != nil {
		return fmt.Errorf("this is not CSV: %w", err)
	}
	rows = slices.DeleteFunc(rows, func(row []string) bool { return strings.TrimSpace(strings.Join(row, "")) == "" })
	heading := []string{"name"}
	if len(rows) > 0 && slices.ContainsFunc(rows[0], isNameColumn) {
		heading, rows = rows[0], rows[1:]
	} else if len(rows) > 0 && len(rows[0]) > 1 {
		return errors.New("CSV needs a heading with a column name or subscription; without columns, put one name on each line")
	}
	for _, row := range rows {
		if err := t.addRow(heading, row); err != nil {
			return err
		}
	}
	return nil
}

func (t memberTable) addRow(heading, row []string) error {
	if len(row) != len(heading) {
		return fmt.Errorf("the row %q has %d columns, but the heading has %d", row, len(row), len(heading))
	}
	nameColumn := slices.IndexFunc(heading, isNameColumn)
	if slices.ContainsFunc(heading[nameColumn+1:], isNameColumn) {
		return errors.New("the heading has both name and subscription; rename the column that is part of the config")
	}
	config := map[string]string{}
	for i, cell := range row {
		if key := strings.TrimSpace(heading[i]); i != nameColumn && key != "" {
			config[key] = strings.TrimSpace(cell)
		}
	}
	if len(config) == 0 {
		return t.add(row[nameColumn], nil)
	}
	return t.add(row[nameColumn], config)
}
