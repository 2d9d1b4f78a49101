package auth

import (
	"os"
	"os/user"
	"regexp"
	"strconv"
	"strings"
)

// Origin identifies the OS user and the host of a command that runs without a token, for the audit.
type Origin struct{ Account, Host string }

// ThisProcess returns the OS user and the host of the current process. It never fails, because a failed lookup must not
// stop a restore.
func ThisProcess() Origin {
	o := Origin{Account: "uid " + strconv.Itoa(os.Getuid())}
	if account, err := user.Current(); err == nil {
		o.Account = account.Username
	}
	o.Host, _ = os.Hostname()
	return o
}

// originComment matches the YAML comment that records who created a token.
var originComment = regexp.MustCompile(`^# coordsvc token new, run by (\PC{1,255}) on ([[:graph:]]{1,255})$`)

// comment formats the origin as a YAML comment. It returns "" if parseOrigin could not read the result.
func (o Origin) comment() string {
	text := "# coordsvc token new, run by " + o.Account + " on " + o.Host
	if parseOrigin(text) != o {
		return ""
	}
	return text
}

func parseOrigin(comment string) Origin {
	parts := originComment.FindStringSubmatch(strings.TrimSpace(redacted(comment)))
	if parts == nil {
		return Origin{}
	}
	return Origin{Account: parts[1], Host: parts[2]}
}
