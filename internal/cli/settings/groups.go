package settings

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/internal/cli/parse"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
)

// groupSetting is one key under groups.NAME.
type groupSetting struct {
	// kind and usage have the same meaning as in a setting.
	kind, usage string
	set         func(*app.GroupOptions, string) error
}

// groupSettings are the keys under groups.NAME.
func groupSettings() map[string]groupSetting {
	all := map[string]groupSetting{
		"auto_assign": {
			"<strategy>|off",
			"Strategy for assigning unclaimed orphans: least_loaded, rendezvous or sticky. For new workers, prefer placement.",
			func(g *app.GroupOptions, s string) error {
				g.AutoAssign = offWord(s)
				return nil
			},
		},
		"auto_assign_after": {
			"<duration>", "Wait before `auto_assign` acts. Default: 30s.",
			func(g *app.GroupOptions, s string) error {
				d, err := spelling.Duration(s)
				g.AutoAssignAfter = d
				return err
			},
		},
	}
	for _, o := range overrides() {
		usage := o.Service.Help
		if o.Service.HasFlag {
			usage = "As `--" + o.FlagName() + "`."
		}
		all[o.Key] = groupSetting{o.kind(), usage, func(g *app.GroupOptions, s string) error {
			return o.parse(&g.Overrides, s)
		}}
	}
	for _, resource := range model.QuotaResources() {
		all["max_"+string(resource)] = quotaSetting(resource)
	}
	return all
}

func quotaSetting(resource model.Resource) groupSetting {
	s := groupSetting{kind: "<count>", usage: "Maximum number of " + resource.Noun() + "."}
	read := parseCount
	if resource == model.ResourceMemory {
		s.kind = "<size>"
		s.usage = "Maximum memory that coordsvc uses for the group."
		read = func(text string) (int, error) {
			bytes, err := parse.Size(text)
			return int(bytes), err
		}
	}
	s.set = func(g *app.GroupOptions, text string) error {
		limit, err := read(text)
		if err != nil {
			return err
		}
		if limit < 1 {
			return errors.New("must be above 0; leave it out for no quota")
		}
		if g.Quotas == nil {
			g.Quotas = map[model.Resource]int{}
		}
		g.Quotas[resource] = limit
		return nil
	}
	return s
}

// offWord converts false to "off", because YAML 1.1 reads off as false, and editors rewrite it so.
func offWord(s string) string {
	if s == "false" {
		return "off"
	}
	return s
}

func (l *loader) fromGroups(groups map[string]map[string]rawValue, result *Config) {
	all := groupSettings()
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		var group app.GroupOptions
		for _, key := range slices.Sorted(maps.Keys(groups[name])) {
			g := groups[name][key]
			setting, known := all[key]
			if !known {
				l.faults = append(l.faults,
					fmt.Sprintf("%s: there is no such setting of a group%s", g,
						spelling.DidYouMean(key, slices.Collect(maps.Keys(all)))))
				continue
			}
			if err := setting.set(&group, g.text); err != nil {
				l.faults = append(l.faults, fmt.Sprintf("%s: %s", g, err))
				continue
			}
			result.origins["groups."+name+"."+strings.ReplaceAll(key, "_", "-")] = g
		}
		if result.Options.Groups == nil {
			result.Options.Groups = map[string]app.GroupOptions{}
		}
		result.Options.Groups[name] = group
	}
}
