package settings

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/coordsvc/coordsvc/internal/app"
)

// Flags are the flags of a command that takes the service's settings.
type Flags struct {
	// ManyStores skips the validation of the options, for a command that uses several stores and validates them itself.
	ManyStores bool

	environ []string
	all     []*setting
	given   map[string]string
}

// NewFlags returns flags that override the variables in environ.
func NewFlags(environ []string) *Flags {
	return &Flags{environ: environ, all: settings(), given: map[string]string{}}
}

// AnyGiven reports whether the command line has one of the flags.
func (f *Flags) AnyGiven() bool { return len(f.given) > 0 }

// Load merges flags, variables, the file and the defaults. Its error is an *InvalidError.
func (f *Flags) Load() (Config, error) {
	l := &loader{all: f.all, flags: f.given, environ: f.environ, unvalidated: f.ManyStores}
	return l.load()
}

// Peek returns the settings in the variables and in their settings file, for a command that needs only a few. It leaves
// out those that are wrong, and lists them in Warnings.
func Peek(environ []string) Config {
	l := &loader{all: settings(), environ: environ}
	config := l.merge()
	config.Warnings = l.faults
	return config
}

// Register adds the flags to a command, and lists them in its help after intro.
func (f *Flags) Register(cmd *cobra.Command, intro string) {
	add := func(name, usage, byDefault string, isSwitch bool) {
		flag := cmd.Flags().VarPF(&recordedFlag{name: name, given: f.given}, name, "", usage)
		flag.DefValue = byDefault // as the man page shows it
		if isSwitch {
			flag.NoOptDefVal = "true"
		}
	}
	defaults := app.Defaults()
	add("config", configUsage, "", false)
	for _, s := range f.all {
		add(s.name, s.usage, s.defaultText(&defaults), s.isSwitch())
	}
	cmd.Long = intro + "\n\n" + layers()
	cmd.SetHelpFunc(func(cmd *cobra.Command, _ []string) {
		_, _ = fmt.Fprint(cmd.OutOrStdout(), f.help(cmd))
	})
}

// recordedFlag is a flag that only stores its text. Load parses it later, together with the variables and the file.
type recordedFlag struct {
	name  string
	given map[string]string
}

// Set implements pflag.Value.
func (f *recordedFlag) Set(text string) error {
	f.given[f.name] = text
	return nil
}

// String implements pflag.Value.
func (f *recordedFlag) String() string { return f.given[f.name] }

// Type implements pflag.Value.
func (f *recordedFlag) Type() string { return "value" }

const configUsage = "YAML file to read. [" + EnvPrefix + "CONFIG]"

// layers is the help text about the three sources of settings.
func layers() string {
	return `Each setting is a flag (--data-dir), an environment variable (COORDSVC_DATA_DIR) and a key in the
YAML file (data_dir). Flags override variables, which override the file. Under "groups", the file
can also set these for one group: ` + strings.Join(slices.Sorted(maps.Keys(groupSettings())), ", ") + "."
}

// help returns the help text, which lists the settings by section with their types and defaults.
func (f *Flags) help(cmd *cobra.Command) string {
	var b strings.Builder
	intro, how, _ := strings.Cut(cmd.Long, "\n\n")
	fmt.Fprintf(&b, "%s\n\nUsage:\n  %s [flags]\n\n%s\n\nConfiguration\n      --config <file>\n          %s\n", intro,
		cmd.CommandPath(), how, configUsage)
	defaults := app.Defaults()
	section := ""
	for _, s := range f.all {
		if s.section != section {
			section = s.section
			fmt.Fprintf(&b, "\n%s\n", section)
		}
		fmt.Fprintf(&b, "      --%s\n          %s", strings.TrimSpace(s.name+" "+s.kind), s.usage)
		if text := s.defaultText(&defaults); text != "" {
			fmt.Fprintf(&b, " (default %s)", text)
		}
		b.WriteString("\n")
	}
	b.WriteString("\nDurations are written 500ms, 15s, 2h30m, 7d; sizes 65536, 16KiB, 1MiB. `coordsvc config check` prints the effective settings.\n")
	return b.String()
}

// RegisterHidden adds the flags to a command, and leaves them out of its help.
func (f *Flags) RegisterHidden(cmd *cobra.Command, help string) {
	f.Register(cmd, "")
	cmd.SetHelpFunc(nil)
	cmd.Long = help
	cmd.Flags().VisitAll(func(flag *pflag.Flag) { flag.Hidden = true })
}
