package agent

import (
	"fmt"
	"regexp"
	"strings"
)

// inertText matches what no shell interprets, whatever quotes are around it.
var inertText = regexp.MustCompile(`^[\pL\pM\pN._:@/+,=%-]*$`)

// fillPlaceholders returns a command with each {name} replaced by its value. Whoever may add members chooses a
// subscription's name, so it returns an error if that name could become code or an option.
func fillPlaceholders(command []string, values map[string]string) ([]string, error) {
	var pairs []string
	for name, value := range values {
		pairs = append(pairs, "{"+name+"}", value)
	}
	replacer := strings.NewReplacer(pairs...)
	filled := make([]string, len(command))
	for i, argument := range command {
		for _, name := range []string{"subscription", "index"} {
			if err := checkPasted(argument, name, values[name]); err != nil {
				return nil, err
			}
		}
		filled[i] = replacer.Replace(argument)
	}
	return filled, nil
}

func checkPasted(argument, name, value string) error {
	placeholder := "{" + name + "}"
	var danger string
	switch {
	case !strings.Contains(argument, placeholder):
		return nil
	case strings.HasPrefix(value, "-"): // also within an argument, which a shell may split into words
		danger = "begins with a dash, like an option"
	case argument != placeholder && !inertText.MatchString(value):
		danger = "has a character that a shell interprets, and is not a whole argument"
	default:
		return nil
	}
	return fmt.Errorf(`%s is not filled in, because its value %s; let the program read "$COORDSVC_%s" instead`,
		placeholder, danger, strings.ToUpper(name))
}
