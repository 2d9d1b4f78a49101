package cli

import (
	"github.com/spf13/pflag"

	"github.com/coordsvc/coordsvc/internal/cli/parse"
)

func (f *agentFlags) registerStepsAndList(flags *pflag.FlagSet) {
	o := &f.options
	parse.DurationVar(flags, &o.Every, "every", 0, "with --each, run the program as a step with this period")
	parse.DurationVar(flags, &o.StepTimeout, "step-timeout", 0,
		"with --every, fail a step that takes longer than this")
	parse.DurationVar(flags, &o.Worker.Grace, "grace", 0,
		"with --each, how long a planned stop waits before it signals the program; with --every, 10s unless you set it")
	flags.IntVar(&o.Worker.AtOnce, "at-once", 0, "with --each, the most steps running, or programs starting, at one time")
	parse.ListVar(flags, &f.all, "all", "like --each, but run one program for all of this agent's names")
	flags.StringVar(&o.List.Path, "list", "", "with --all, the file in which the agent keeps its names")
	flags.StringVar(&o.List.Format, "list-format", "",
		"entries (JSON with names, tokens and configs; the default), configs (JSON) or names (lines)")
	flags.StringVar(&f.reload, "reload", "", "with --all, the signal that makes the program read --list again, such as HUP")
}

func (f *agentFlags) fillList() (err error) {
	o := &f.options
	switch {
	case len(f.all) == 0 && o.List.Path+o.List.Format+f.reload != "":
		return usageError("--list, --list-format and --reload need --all")
	case len(f.all) == 0:
		return nil
	case len(o.Each) > 0 || o.Elect != "":
		return usageError("--all is set together with --each or --elect; give one of them")
	case o.List.Path == "":
		return usageError("--all needs --list, the file from which the program reads its names")
	}
	o.Each = f.all
	o.List.Reload, err = parseSignal("--reload", f.reload)
	return err
}
