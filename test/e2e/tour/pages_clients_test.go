//go:build clients

package tour_test

import (
	"testing"

	"github.com/coordsvc/coordsvc/test/program"
)

func TestPageOfTypeScriptShowsWhatItsCommandsPrint(t *testing.T) {
	t.Parallel()
	built := program.TypeScriptPackage(t, program.Path(t, "clients/typescript"))
	play(t, "clients/typescript/README.md", "mkdir node_modules; cp -RL '"+built+"' node_modules/coordsvc")
}

func TestPageOfJavaShowsWhatItsCommandsPrint(t *testing.T) {
	t.Parallel()
	program.Need(t, "javac")
	play(t, "clients/java/README.md", program.Javac)
}
