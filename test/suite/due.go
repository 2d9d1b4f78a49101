package main

import (
	"fmt"
	"strings"
)

// adviceSince names the tiers whose inputs have changed since a commit, in later commits or in the working tree.
func adviceSince(dir, base string) string {
	due, err := dueSince(dir, base)
	switch {
	case err != nil:
		cause, _, _ := strings.Cut(err.Error(), "\n")
		return fmt.Sprintf("cannot tell what has changed since %s: %s\nto be sure, run: make tiers", base, cause)
	case len(due) == 0:
		return "no input of a tier has changed since " + base
	}
	return fmt.Sprintf("for the changes since %s, also run: make %s", base, tierNames(due))
}

func dueSince(dir, base string) (due []tier, err error) {
	for _, t := range tiers() {
		if t.inputs == "" {
			continue
		}
		git := func(args ...string) ([]byte, error) {
			return output(dir, "git", append(args, strings.Fields("-- "+t.inputs+" "+sharedInputs)...)...)
		}
		added, err := git("ls-files", "--others", "--exclude-standard")
		if err != nil {
			return nil, err
		}
		changed, err := git("diff", "--name-only", "--merge-base", base)
		if err != nil {
			return nil, err
		}
		if len(changed)+len(added) > 0 {
			due = append(due, t)
		}
	}
	return due, nil
}
