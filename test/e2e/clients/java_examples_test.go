//go:build clients

package clients_test

import (
	"net/url"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

// jdbcDriver is Debian's.
const jdbcDriver = "/usr/share/java/postgresql.jar"

// javaProgram returns the command of Stories, or of a class in the package's README.
func javaProgram(t *testing.T, args ...string) []string {
	t.Helper()
	program.Need(t, "javac")
	archive := "-XX:SharedArchiveFile=" + javaPackage.path(t, "classes.jsa")
	classes := javaPackage.path(t, "programs.jar") + ":" + jdbcDriver
	return append(program.Java(archive, "-cp", classes), args...)
}

func TestTheFirstJavaExamplePassesWorkerCheck(t *testing.T) {
	t.Parallel()
	report, code := workerCheck(t, []string{"--strict", "--story", "start"}, javaProgram(t, "Feeds"))
	require.Zero(t, code, report)
}

func TestTheJavaProjectionCountsEachEventOnce(t *testing.T) {
	t.Parallel()
	if _, err := os.Stat(jdbcDriver); err != nil {
		program.LeaveOut(t, "PostgreSQL's JDBC driver")
	}
	checkProjection(t, 143, func(database string) []string {
		u, err := url.Parse(database)
		require.NoError(t, err)
		password, _ := u.User.Password()
		login := url.Values{"user": {u.User.Username()}, "password": {password}}
		jdbc := "jdbc:postgresql://" + u.Host + u.Path + "?" + u.RawQuery + "&" + login.Encode()
		return append([]string{"env", "JDBC_URL=" + jdbc}, javaProgram(t, "Balances")...)
	})
}
