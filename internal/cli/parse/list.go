package parse

import (
	"encoding/csv"
	"slices"
	"strings"

	"github.com/spf13/pflag"
)

// List splits a text at commas and line ends. It trims the items, and drops the empty ones. An item in double quotes
// may have a comma.
func List(text string) []string {
	return slices.DeleteFunc(items(text), func(item string) bool { return item == "" })
}

func items(text string) []string {
	reader := csv.NewReader(strings.NewReader(text))
	reader.FieldsPerRecord = -1
	reader.LazyQuotes = true
	reader.TrimLeadingSpace = true
	lines, _ := reader.ReadAll() // with these settings, every text is valid
	all := slices.Concat(lines...)
	for i := range all {
		all[i] = strings.TrimSpace(all[i])
	}
	return all
}

// ListVar defines a flag that takes a list, and may be repeated. It keeps empty items, so that a command can refuse
// one that comes from an unset shell variable.
func ListVar(flags *pflag.FlagSet, to *[]string, name, usage string) {
	flags.Var(listFlag{to}, name, usage)
}

type listFlag struct{ to *[]string }

// Set implements pflag.Value.
func (f listFlag) Set(text string) error {
	*f.to = append(*f.to, items(text)...)
	return nil
}

// String implements pflag.Value.
func (f listFlag) String() string { return strings.Join(*f.to, ",") }

// Type implements pflag.Value.
func (listFlag) Type() string { return "stringSlice" }
