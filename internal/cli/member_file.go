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

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/model/plaintext"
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
	text := plaintext.Decode(saved)
	if !utf8.Valid(text) || slices.Contains(text, 0) {
		return "", usageError("%s is not text in UTF-8; save it with that encoding", file)
	}
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(text)), nil
}

var (
	comment         = regexp.MustCompile(`(^|\s)#.*`)
	leadingComments = regexp.MustCompile(`^(\s*#.*\n)*`)
)

// nameLines returns the names in a text with one name on each line. It skips empty lines and comments.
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

// memberFile collects the members and the warnings while a file is parsed.
type memberFile struct {
	members memberTable
	// warnings are about rows that were probably not meant as members.
	warnings []string
}

// add adds a member. place is its position for error messages, such as "line 3".
func (t *memberFile) add(place, name string, config any) error {
	name = strings.TrimSpace(name)
	if name == "" {
		t.warnings = append(t.warnings, place+" has no name")
	} else if earlier, repeated := t.members[name]; repeated && !reflect.DeepEqual(earlier, config) {
		return fmt.Errorf("%q appears twice, with different configs; keep one", name)
	}
	t.members[name] = config
	return nil
}

// parseMembers tells JSON, CSV and lines apart by their content, because standard input has no file name.
func parseMembers(text string) (*memberFile, error) {
	t := &memberFile{members: memberTable{}}
	lines := nameLines(text)
	switch {
	case len(lines) == 0:
		return t, nil
	case strings.ContainsAny(lines[0][:1], "[{"):
		return t, t.addJSON([]byte(text))
	case strings.ContainsAny(lines[0], separators+`"`), isNameColumn(lines[0]):
		keepLines := func(comments string) string { return strings.Repeat("\n", strings.Count(comments, "\n")) }
		return t, t.addCSV(leadingComments.ReplaceAllStringFunc(text, keepLines), lines[0])
	}
	t.warnOfHeading(lines[0])
	for _, name := range lines {
		t.members[name] = nil
	}
	return t, nil
}

// usualHeading matches the headings that databases and spreadsheets commonly give a column of names.
var usualHeading = regexp.MustCompile(`(?i)^((\pL+[ _]?)?(name|slug|uuid)|(\pL+[ _])?(id|key|code)|` +
	`(tenant|customer|account|member|client|shop|org|organi[sz]ation|subscription|domain|queue|topic)(id)?)s?$`)

func (t *memberFile) warnOfHeading(first string) {
	if usualHeading.MatchString(strings.TrimSpace(first)) {
		t.warnings = append(t.warnings,
			fmt.Sprintf("the first row %q looks like a heading, but becomes a member; rename a heading to name", first))
	}
}

var errJSONForm = errors.New(`JSON must be {"NAME": CONFIG}, ["NAME"], or [{"subscription": "NAME", "config": CONFIG}]`)

func (t *memberFile) addJSON(text []byte) error {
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
			t.members[name] = config
		}
		return nil
	}
	var names []string
	if json.Unmarshal(whole, &names) == nil {
		for _, name := range names {
			t.members[name] = nil
		}
		return nil
	}
	var members []rest.Member
	strict := json.NewDecoder(strings.NewReader(string(whole)))
	strict.DisallowUnknownFields() // a config without its wrapper would erase the stored one
	if strict.Decode(&members) != nil {
		return errJSONForm
	}
	for i, m := range members {
		if err := t.add(fmt.Sprint("item ", i+1), m.Subscription, m.Config); err != nil {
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

// addCSV adds the rows of a CSV file, with the other columns as each member's config. A file with several columns needs
// a header row, or its first member could be mistaken for one.
func (t *memberFile) addCSV(text, firstLine string) error {
	reader := csv.NewReader(strings.NewReader(text))
	if i := strings.IndexAny(firstLine, separators); i >= 0 {
		reader.Comma = rune(firstLine[i])
	}
	reader.TrimLeadingSpace = reader.Comma != '\t'
	reader.FieldsPerRecord = -1
	var heading []string
	for {
		row, err := reader.Read()
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return fmt.Errorf("this is not CSV: %w", err)
		case strings.TrimSpace(strings.Join(row, "")) == "":
			continue
		case heading != nil:
		case slices.ContainsFunc(row, isNameColumn):
			heading = row
			continue
		case len(row) > 1:
			return errNoHeading
		default:
			heading = []string{"name"}
			t.warnOfHeading(row[0])
		}
		line, _ := reader.FieldPos(0)
		if err := t.addRow(fmt.Sprint("line ", line), heading, row); err != nil {
			return err
		}
	}
}

var errNoHeading = errors.New(
	`CSV needs a header row with a column "name" or "subscription"; without columns, put one name on each line`)

func (t *memberFile) addRow(place string, heading, row []string) error {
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
		return t.add(place, row[nameColumn], nil)
	}
	return t.add(place, row[nameColumn], config)
}
