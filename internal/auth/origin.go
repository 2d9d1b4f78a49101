package auth

import (
	"os"
	"os/user"
	"regexp"
	"strconv"
	"strings"
)

// Origin is the account and the host of a command that runs without a token.
type Origin struct{ Account, Host string }

// ThisProcess never fails, because a restore must not fail for a name.
func ThisProcess() Origin {
	o := Origin{Account: "uid " + strconv.Itoa(os.Getuid())}
	if account, err := user.Current(); err == nil {
		o.Account = account.Username
	}
	o.Host, _ = os.Hostname()
	return o
}

// The origin of an entry is a comment behind its id, because earlier versions refuse a file with an unknown key.
var originComment = regexp.MustCompile(`^# coordsvc token new, run by (\PC{1,255}) on ([[:graph:]]{1,255})$`)

// comment is "" for an origin that parseOrigin would not read.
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
