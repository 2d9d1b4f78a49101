package settings

import (
	"fmt"

	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
)

// override is one of model.ServiceSettings, as a flag for all groups or as a key of one group.
type override struct{ model.GroupSetting }

func overrides() (all []override) {
	for _, s := range model.ServiceSettings() {
		all = append(all, override{s})
	}
	return all
}

func (o override) kind() string {
	switch {
	case !o.IsDuration():
		return ""
	case o.CanBeOff:
		return "<duration>|off"
	}
	return "<duration>"
}

func (o override) parse(to *model.Overrides, text string) (err error) {
	var value any
	switch {
	case !o.IsDuration():
		value, err = parseSwitch(text)
	case o.CanBeOff:
		value, err = parseDurationOrOff(text)
	default:
		value, err = spelling.Duration(text)
	}
	w := model.Workload{Overrides: *to}
	o.Set(&w, value)
	*to = w.Overrides
	return err
}

// text writes a value as parse would read it. It returns "" for a duration that is not set.
func (o override) text(of model.Overrides) string {
	w := model.Workload{Overrides: of}
	switch d, is := o.DurationIn(&w); {
	case !o.IsDuration():
		return fmt.Sprint(o.Value(&w))
	case !is:
		return ""
	case o.CanBeOff:
		return durationOrOffText(d)
	default:
		return app.ShortDuration(d)
	}
}

// groupFlags returns the flags that set the defaults of all groups.
func groupFlags() (all []*setting) {
	for _, o := range overrides() {
		if o.Service.HasFlag {
			all = append(all, &setting{
				name: o.FlagName(), kind: o.kind(), usage: o.Service.Help,
				set: func(options *app.Options, text string) error { return o.parse(&options.Overrides, text) },
				get: func(options *app.Options) string { return o.text(options.DefaultSettings().AsOverrides()) },
			})
		}
	}
	return all
}
