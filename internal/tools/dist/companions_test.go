package dist

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// helpFlag is a flag in a help text.
var helpFlag = regexp.MustCompile(`(?m)^ +(?:-\w, )?--([a-z-]+)`)

// Roff is checked by what man(7) has and by its nesting, so that a machine without man tests the same; where groff is,
// it has nothing to say either.
func TestManPagesAreSound(t *testing.T) {
	binary := program(t)
	for _, e := range archive(t, "linux/amd64") {
		_, name, _ := strings.Cut(e.header.Name, "/")
		if filepath.Dir(name) != "man" {
			continue
		}
		page := file(t, "linux/amd64", name)
		command := strings.TrimSuffix(filepath.Base(name), ".1")
		checkRoff(t, name, string(page))
		first, _, _ := strings.Cut(strings.TrimPrefix(string(page), ".nh\n"), "\n")
		if want := `.TH "` + strings.ToUpper(command) + `" "1" "Dec 2025" "coordsvc ` + version +
			`" "coordsvc"`; first != want {
			t.Errorf("%s begins with %s, not %s", name, first, want)
		}
		// A page has the flags of the help of the command in its synopsis.
		synopsis := regexp.MustCompile(`SYNOPSIS\n\\fBcoordsvc((?: [a-z][a-z-]*)*)`).FindSubmatch(page)
		words := strings.Fields(string(synopsis[1]))
		help, err := exec.CommandContext(t.Context(), binary, append(words, "--help")...).CombinedOutput()
		if err != nil {
			t.Fatalf("%s --help: %v\n%s", command, err, help)
		}
		for _, m := range helpFlag.FindAllStringSubmatch(string(help), -1) {
			if !bytes.Contains(page, []byte(`\fB--`+m[1]+`\fP`)) {
				t.Errorf("%s does not tell of --%s", name, m[1])
			}
		}
		renders(t, name, page)
	}
}

// checkRoff reads a page as far as man(7) goes.
func checkRoff(t *testing.T, name, page string) {
	t.Helper()
	macros := []string{"nh", "TH", "SH", "PP", "EX", "EE", "RS", "RE", "TP", "IP", "br"}
	var sections []string
	open := ""
	for i, line := range strings.Split(page, "\n") {
		if strings.Count(line, `\fB`)+strings.Count(line, `\fI`) != strings.Count(line, `\fP`)+
			strings.Count(line, `\fR`) {
			t.Errorf("%s:%d: a font that does not end: %s", name, i+1, line)
		}
		macro, arguments, _ := strings.Cut(strings.TrimPrefix(line, "."), " ")
		switch {
		case strings.HasPrefix(line, "'"):
			t.Errorf("%s:%d: an apostrophe begins a macro: %s", name, i+1, line)
		case !strings.HasPrefix(line, "."):
			continue
		case !slices.Contains(macros, macro):
			t.Errorf("%s:%d: man(7) has no .%s", name, i+1, macro)
		case macro == "SH":
			sections = append(sections, arguments)
		case macro == "EX" || macro == "RS":
			if open != "" {
				t.Errorf("%s:%d: .%s inside of .%s", name, i+1, macro, open)
			}
			open = macro
		case macro == "EE" || macro == "RE":
			if (map[string]string{"EE": "EX", "RE": "RS"})[macro] != open {
				t.Errorf("%s:%d: .%s ends nothing", name, i+1, macro)
			}
			open = ""
		}
	}
	if open != "" {
		t.Errorf("%s: .%s does not end", name, open)
	}
	if want := []string{"NAME", "SYNOPSIS", "DESCRIPTION", "OPTIONS"}; len(sections) < len(want) ||
		!slices.Equal(sections[:len(want)], want) {
		t.Errorf("%s has the sections %q", name, sections)
	}
}

func renders(t *testing.T, name string, page []byte) {
	t.Helper()
	groff, err := exec.LookPath("groff")
	if err != nil {
		return // checkRoff has read it
	}
	cmd := exec.CommandContext(t.Context(), groff, "-man", "-Kutf8", "-Tutf8", "-wmac", "-wfont", "-wsyntax", "-Wbreak",
		"-z")
	cmd.Stdin = bytes.NewReader(page)
	if out, err := cmd.CombinedOutput(); err != nil || len(out) > 0 {
		t.Errorf("groff on %s: %v\n%s", name, err, out)
	}
}

func TestCompletionsKnowTheCommands(t *testing.T) {
	bash := exec.CommandContext(t.Context(), "bash", "-n")
	bash.Stdin = bytes.NewReader(file(t, "linux/amd64", "completions/coordsvc.bash"))
	if out, err := bash.CombinedOutput(); err != nil {
		t.Errorf("bash: %v\n%s", err, out)
	}
	for name, says := range map[string]string{
		"coordsvc.bash": "complete -o default -o nospace -F __start_coordsvc coordsvc",
		"_coordsvc":     "#compdef coordsvc",
		"coordsvc.fish": "complete -c coordsvc",
	} {
		if !bytes.Contains(file(t, "linux/amd64", "completions/"+name), []byte(says)) {
			t.Errorf("%s lacks %q", name, says)
		}
	}
	// The scripts ask the program.
	out, err := exec.CommandContext(t.Context(), program(t), "__complete", "serve", "--heartbeat").Output()
	if err != nil || !bytes.Contains(out, []byte("--heartbeat-timeout")) {
		t.Errorf("completing `serve --heartbeat`: %v, %q", err, out)
	}
	out, err = exec.CommandContext(t.Context(), program(t), "__complete", "").Output()
	if err != nil || !bytes.Contains(out, []byte("serve\t")) || bytes.Contains(out, []byte("reference")) {
		t.Errorf("completing nothing: %v, %q", err, out)
	}
}

func TestTheReferenceOfSettingsHasThemAll(t *testing.T) {
	reference := read(t, filepath.Join(root, "docs", "configuration.md"))
	help, err := exec.CommandContext(t.Context(), program(t), "serve", "--help").Output()
	if err != nil {
		t.Fatal(err)
	}
	flags := helpFlag.FindAllSubmatch(help, -1)
	if len(flags) < 40 {
		t.Fatalf("the help has only %d flags", len(flags))
	}
	for _, m := range flags {
		name := string(m[1])
		row := "| `--" + name + "` | `COORDSVC_" + strings.ToUpper(strings.ReplaceAll(name, "-", "_")) + "` |"
		if name != "config" && !bytes.Contains(reference, []byte(row)) {
			t.Errorf("docs/configuration.md has no row %s", row)
		}
	}
	if host, err := os.Hostname(); err != nil || strings.Contains(string(reference), "`"+host+"`") {
		t.Errorf("docs/configuration.md tells of the machine that wrote it: %s, %v", host, err)
	}
}
