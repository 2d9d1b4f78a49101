package settings

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/agent"
	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
)

// Config has the effective options, and the origin of each value.
type Config struct {
	Options app.Options
	// Warnings name the variables that are ignored.
	Warnings []string
	origins  map[string]rawValue // by the setting's name; absent: default
}

// IsSet reports whether a flag, a variable or the file has a setting.
func (c *Config) IsSet(name string) bool {
	_, found := c.origins[name]
	return found
}

// InvalidError lists all errors in a configuration, so that the operator can fix them at once.
type InvalidError struct{ faults []string }

func (e *InvalidError) Error() string {
	return "the configuration cannot be used:\n  " + strings.Join(e.faults, "\n  ")
}

// loader merges the layers: flags over environment over file over defaults.
type loader struct {
	all     []*setting
	flags   map[string]string // by name, those given
	environ []string
	// unvalidated ignores the errors of Options.Validate. Each value is still parsed.
	unvalidated      bool
	faults, warnings []string
}

func (l *loader) merge() Config {
	result := Config{Options: app.Defaults(), origins: map[string]rawValue{}}
	env := l.environment()
	path, named := l.flags["config"]
	if !named {
		path = env["config"].text
	}
	if path != "" {
		l.fromFile(path, &result)
	}
	l.apply(&result, env)
	fromFlags := map[string]rawValue{}
	for name, text := range l.flags {
		fromFlags[name] = rawValue{text: text, from: fromFlag, as: "--" + name}
	}
	l.apply(&result, fromFlags)
	// Clients read the same variable. A service without TLS has no use for it.
	if g := result.origins["tls-ca-file"]; g.from == fromEnvironment && result.Options.TLS.CertFile == "" {
		result.Options.TLS.CAFile = ""
		delete(result.origins, "tls-ca-file")
	}
	return result
}

func (l *loader) load() (Config, error) {
	result := l.merge()
	if invalid, is := errors.AsType[*app.InvalidOptionsError](result.Options.Validate()); is && !l.unvalidated {
		l.faults = append(l.faults, explain(invalid.Errors, result.origins)...)
	}
	if len(l.faults) > 0 {
		return Config{}, &InvalidError{l.faults}
	}
	result.Warnings = l.warnings
	return result, nil
}

// apply applies the settings of one source. A later source overrides an earlier one.
func (l *loader) apply(result *Config, values map[string]rawValue) {
	for _, s := range l.all {
		g, found := values[s.name]
		if !found {
			continue
		}
		if err := s.set(&result.Options, g.text); err != nil {
			l.faults = append(l.faults, fmt.Sprintf("%s: %s", g, err))
			continue
		}
		result.origins[s.name] = g
	}
}

// environment reads the variables that are settings. An empty one counts as absent, because Compose and shell
// scripts pass an unset value so.
func (l *loader) environment() map[string]rawValue {
	values := map[string]rawValue{}
	names := map[string]string{EnvPrefix + "CONFIG": "config"}
	for _, s := range l.all {
		names[s.env()] = s.name
	}
	for _, entry := range l.environ {
		variable, text, _ := strings.Cut(entry, "=")
		if !strings.HasPrefix(variable, EnvPrefix) || text == "" || notASetting(variable) {
			continue
		}
		name, known := names[variable]
		if !known {
			l.unknownVariable(variable, slices.Sorted(maps.Keys(names)))
			continue
		}
		values[name] = rawValue{text: text, from: fromEnvironment, as: variable}
	}
	return values
}

// unknownVariable handles a variable with our prefix that is not a setting. It is an error only if it looks like a
// typo, or begins like a setting, such as POSTGRES_DSN. A pod may have unrelated variables, such as COORDSVC_VERSION.
func (l *loader) unknownVariable(variable string, known []string) {
	stems := make([]string, len(known))
	for i, name := range known {
		stems[i] = strings.TrimPrefix(name, EnvPrefix)
	}
	stem := strings.TrimPrefix(variable, EnvPrefix)
	family, _, _ := strings.Cut(stem, "_")
	hint := spelling.DidYouMean(variable, known)
	meant := cmp.Or(spelling.NearMiss(stem, stems), spelling.SameExceptStyle(stem+"_FILE", stems))
	if meant != "" {
		hint = "; did you mean " + EnvPrefix + meant + "?"
	} else if !slices.ContainsFunc(stems, func(s string) bool { return strings.HasPrefix(s, family+"_") }) {
		l.warnings = append(l.warnings, variable+" is ignored: there is no such setting"+hint)
		return
	}
	l.faults = append(l.faults, variable+": there is no such setting"+hint)
}

// clientVariables returns the variables that are reserved for workers, which often share an environment with the
// service.
func clientVariables() []string {
	return []string{
		"SERVER", "SERVERS", "URL", "TOKEN", "TOKEN_FILE", "CA_FILE", "GROUP", "INSTANCE_ID", "INCARNATION",
		"SUBSCRIPTIONS", "LABELS", "DRAIN_TIMEOUT", "SUBSCRIPTION", "INDEX", "FENCING_TOKEN", "CLIENT_…", "WORKER_…",
	}
}

// notASetting reports whether a variable has our prefix for another reason. The clients and the agent have their own
// variables, and Kubernetes adds some to every pod for a Service whose name begins with coordsvc.
func notASetting(variable string) bool {
	return slices.ContainsFunc(clientVariables(), func(pattern string) bool {
		prefix, isPrefix := strings.CutSuffix(EnvPrefix+pattern, "…")
		return variable == prefix || isPrefix && strings.HasPrefix(variable, prefix)
	}) ||
		variable == agent.EnvEndpoint || strings.HasPrefix(variable, agent.EnvEndpoint+"_") ||
		regexp.MustCompile(`^COORDSVC_(.+_)?(SERVICE_HOST|SERVICE_PORT(_.+)?|PORT(_[0-9]+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?)?)$`).MatchString(variable)
}

func (l *loader) fromFile(path string, result *Config) {
	file, faults := readConfigFile(path)
	l.faults = append(l.faults, faults...)
	keys := map[string]string{}
	for _, s := range l.all {
		keys[s.key()] = s.name
	}
	values := map[string]rawValue{}
	for _, key := range slices.Sorted(maps.Keys(file.values)) {
		g := file.values[key]
		name, known := keys[key]
		if !known {
			hint := spelling.DidYouMean(key, slices.Collect(maps.Keys(keys)))
			l.faults = append(l.faults, fmt.Sprintf("%s: there is no such setting%s", g, hint))
			continue
		}
		values[name] = g
	}
	l.apply(result, values)
	l.fromGroups(file.groups, result)
}

// Locate converts validation errors to an *InvalidError that names the flag, variable or line behind each of them.
func (c *Config) Locate(invalid *app.InvalidOptionsError) error {
	return &InvalidError{explain(invalid.Errors, c.origins)}
}

// explain prefixes each error with the flag, variable or line that set the value.
func explain(faults []app.SettingError, origins map[string]rawValue) []string {
	lines := make([]string, len(faults))
	for i, f := range faults {
		place := "--" + f.Setting
		if g, found := origins[f.Setting]; found {
			place = g.String()
		} else if strings.HasPrefix(f.Setting, "groups.") {
			place = f.Setting
		}
		lines[i] = place + ": " + f.Detail
	}
	return lines
}
