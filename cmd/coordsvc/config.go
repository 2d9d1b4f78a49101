package main

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/internal/model"
)

func configCommand(s *streams) *cobra.Command {
	parent := &cobra.Command{
		Use: "config", Short: "Inspect the configuration",
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	flags := newSettingFlags(s)
	var output outputFormat
	check := &cobra.Command{
		Use:   "check",
		Short: "Check the configuration, and print the effective settings",
		RunE: func(*cobra.Command, []string) error {
			config, err := flags.load()
			if err != nil {
				return err
			}
			if output.json {
				items := []map[string]string{}
				for _, shown := range shownSettings(flags.all, &config) {
					items = append(
						items,
						map[string]string{"name": shown.Name, "value": shown.Value, "origin": shown.Origin},
					)
				}
				return s.printJSON(map[string]any{"items": items})
			}
			s.printf("%s", effective(flags.all, &config))
			return nil
		},
	}
	flags.register(
		check,
		`Check the flags, environment and file as serve would. Print the effective settings as YAML, with each value's origin.
Passwords are redacted. If a setting is wrong, the exit code is 2. -o json prints JSON.`,
	)
	output.register(check)
	parent.AddCommand(check)
	return parent
}

// shownSettings are the settings in force with the origin of every value, fit for people's eyes. Those of groups come
// last, named groups.NAME.SETTING.
func shownSettings(all []*setting, config *loaded) []model.Setting {
	list := make([]model.Setting, 0, len(all))
	for _, s := range all {
		list = append(list, model.Setting{Name: s.name, Value: s.shown(&config.options), Origin: config.origin(s.name)})
	}
	groups := config.options.Groups
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		for _, kv := range groupValues(groups[name]) {
			key := "groups." + name + "." + strings.ReplaceAll(kv[0], "_", "-")
			list = append(list, model.Setting{Name: key, Value: kv[1], Origin: config.origin(key)})
		}
	}
	return list
}

// origin says where a setting's value comes from.
func (l *loaded) origin(name string) string {
	g, found := l.origins[name]
	switch {
	case !found:
		return fromDefault
	case g.from == fromFlag || g.from == fromEnvironment:
		return g.from + " " + g.as
	}
	return g.from
}

// effective writes the configuration as a file that serve would read, with the origin of every value.
func effective(all []*setting, config *loaded) string {
	lines := [][2]string{}
	for _, s := range all {
		lines = append(lines, [2]string{s.key() + ": " + scalar(s.shown(&config.options)), config.origin(s.name)})
	}
	if groups := config.options.Groups; len(groups) > 0 {
		lines = append(lines, [2]string{"groups:", ""})
		for _, name := range slices.Sorted(maps.Keys(groups)) {
			lines = append(lines, [2]string{"  " + scalar(name) + ":", ""})
			for _, kv := range groupValues(groups[name]) {
				origin := config.origin("groups." + name + "." + strings.ReplaceAll(kv[0], "_", "-"))
				lines = append(lines, [2]string{"    " + kv[0] + ": " + kv[1], origin})
			}
		}
	}
	width := 0
	for _, l := range lines {
		width = max(width, min(len(l[0]), 48))
	}
	var b strings.Builder
	for _, l := range lines {
		if l[1] == "" {
			fmt.Fprintln(&b, l[0])
			continue
		}
		fmt.Fprintf(&b, "%-*s  # %s\n", width, l[0], l[1])
	}
	return b.String()
}

func groupValues(g app.GroupOptions) [][2]string {
	var values [][2]string
	if g.HeartbeatTimeout != 0 {
		values = append(values, [2]string{"heartbeat_timeout", app.ShortDuration(g.HeartbeatTimeout)})
	}
	values = append(values, [2]string{"shared_subscriptions", strconv.FormatBool(g.SharedSubscriptions)})
	if g.AutoAssign != "" {
		values = append(values, [2]string{"auto_assign", scalar(g.AutoAssign)})
	}
	if g.AutoAssignAfter != 0 {
		values = append(values, [2]string{"auto_assign_after", app.ShortDuration(g.AutoAssignAfter)})
	}
	if g.DisconnectTimeout != nil {
		values = append(values, [2]string{"disconnect_timeout", durationOrOffText(*g.DisconnectTimeout)})
	}
	if g.StuckAfter != nil {
		values = append(values, [2]string{"stuck_after", durationOrOffText(*g.StuckAfter)})
	}
	return values
}

// scalar quotes what YAML would not read back as the same text.
func scalar(s string) string {
	plain := s != "" && !strings.ContainsFunc(s, func(r rune) bool {
		return !strings.ContainsRune("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._/:,-+@%", r)
	})
	if plain && !strings.HasSuffix(s, ":") && !strings.ContainsAny(s[:1], ",-:%@") {
		return s
	}
	return strconv.Quote(s)
}
