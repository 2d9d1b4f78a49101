package cli

import (
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
)

// dollar matches an escaped dollar sign, a variable, an unclosed variable, or what a shell would take for a variable.
var dollar = regexp.MustCompile(`\$\$|\$\{[^}]+\}|\$\{|\$[A-Za-z_]\w*`)

// errDollar quotes nothing of the value, because what follows the dollar sign may be the rest of a secret.
var errDollar = errors.New("write a variable as ${NAME}, and a dollar sign as $$")

// expand replaces the variables and the files in the value of a webhook's key.
func (r *setupReader) expand(o origin, key, text string) (string, error) {
	var wrong error
	expanded := dollar.ReplaceAllStringFunc(text, func(found string) (value string) {
		var err error
		switch {
		case found == "$$":
			value = "$"
		case strings.HasSuffix(found, "}"):
			value, err = r.lookUp(found[2:len(found)-1], filepath.Dir(o.file))
		case key == "template" && !r.looksLikeVariable(found): // such as "$schema"
			value = found
		default:
			err = fmt.Errorf("in %s, %w", key, errDollar)
		}
		if wrong == nil && err != nil {
			wrong = fmt.Errorf("%s: %w", o.at(key), err)
		}
		return value
	})
	return strings.TrimSpace(expanded), wrong
}

// lookUp counts an empty variable as missing, because that is what pipelines pass for an unknown secret.
func (r *setupReader) lookUp(name, directory string) (string, error) {
	path, isFile := strings.CutPrefix(name, "file:")
	if !isFile {
		value := strings.TrimSpace(r.getenv(name))
		if value == "" {
			return "", fmt.Errorf("the variable %s is not set, or is empty", name)
		}
		return value, nil
	}
	path = strings.TrimSpace(path)
	if !filepath.IsAbs(path) {
		path = filepath.Join(directory, path)
	}
	r.included = append(r.included, realPath(path))
	text, err := readText(path, strings.NewReader(""))
	text = strings.TrimSpace(text)
	if err == nil && text == "" {
		err = fmt.Errorf("%s is empty", path)
	}
	return text, err
}

// looksLikeVariable reports whether a match of dollar was probably meant as a variable. A bare name counts only if it
// is set, because $all is a real subscription.
func (r *setupReader) looksLikeVariable(found string) bool {
	if name, hasBrace := strings.CutPrefix(found, "${"); hasBrace {
		return !strings.Contains(name, "..") // that is a range after a dollar sign
	}
	return found != "$$" && r.getenv(found[1:]) != ""
}

// refuseVariables returns an error if one of the names of a key seems to have a variable.
func (r *setupReader) refuseVariables(o origin, key string, names ...string) error {
	for _, found := range dollar.FindAllString(strings.Join(names, " "), -1) {
		if r.looksLikeVariable(found) {
			return fmt.Errorf("%s: %s cannot have a variable such as %s; fill it in first, for example with envsubst",
				o.at(key), key, found)
		}
	}
	return nil
}
