package bus

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// URL is a broker's URL. Unlike other URLs, it may list several hosts.
type URL struct {
	Scheme string
	User   *url.Userinfo
	Hosts  []string
	Path   string
	Query  url.Values
}

var errURL = errors.New("is not of the form scheme://user:password@host:port,host:port; " +
	"in a password, write / ? # @ % as %2F %3F %23 %40 %25")

// ParseURL reads a URL. Its error quotes nothing of it, because any part could be a misplaced password.
func ParseURL(raw string) (*URL, error) {
	scheme, rest, _ := strings.Cut(strings.TrimSpace(raw), "://")
	end := strings.IndexAny(rest+"/", "/?#")
	start := strings.LastIndex(rest[:end], "@") + 1
	parsed, err := url.Parse(scheme + "://" + rest[:start] + "host" + rest[end:])
	if err != nil || parsed.Host != "host" || strings.ContainsAny(rest[end:], "@#") {
		return nil, errURL
	}
	u := &URL{Scheme: parsed.Scheme, User: parsed.User, Path: strings.Trim(parsed.Path, "/")}
	if u.Query, err = url.ParseQuery(parsed.RawQuery); err != nil {
		return nil, errURL
	}
	for host := range strings.SplitSeq(rest[start:end], ",") {
		host = strings.TrimSpace(host)
		if !isHost(host) {
			return nil, errURL
		}
		u.Hosts = append(u.Hosts, host)
	}
	return u, nil
}

func isHost(text string) bool {
	u, err := url.Parse("http://" + text)
	if err != nil || u.Hostname() == "" {
		return false
	}
	_, err = strconv.ParseUint(cmp.Or(u.Port(), "0"), 10, 16)
	return err == nil
}

// String omits the credentials and the parameters.
func (u *URL) String() string {
	return strings.TrimSuffix(u.Scheme+"://"+strings.Join(u.Hosts, ",")+"/"+u.Path, "/")
}

// Redacted hides only the passwords.
func (u *URL) Redacted() string {
	const hidden = "xxxxx"
	text := u.String()
	if u.User != nil {
		user := url.User(hidden) // for Redis, a name alone is the password
		if _, has := u.User.Password(); has {
			user = url.UserPassword(u.User.Username(), hidden)
		}
		text = strings.Replace(text, "://", "://"+user.String()+"@", 1)
	}
	query := maps.Clone(u.Query)
	for name := range query {
		if strings.Contains(strings.ToLower(name), "pass") {
			query.Set(name, hidden)
		}
	}
	return strings.TrimSuffix(text+"?"+query.Encode(), "?")
}

// CheckParameters refuses a parameter that is not known.
func (u *URL) CheckParameters(known ...string) error {
	for _, name := range slices.Sorted(maps.Keys(u.Query)) {
		if !slices.Contains(known, name) {
			return fmt.Errorf("has the parameter %q, but %s:// takes %s", name, u.Scheme,
				cmp.Or(strings.Join(known, ", "), "none"))
		}
	}
	return nil
}

// Addresses returns the hosts with their ports. The order is random, so a host that hangs cannot stop every attempt.
func (u *URL) Addresses(defaultPort string) (addresses []string) {
	for _, i := range rand.Perm(len(u.Hosts)) {
		host := url.URL{Host: u.Hosts[i]}
		addresses = append(addresses, net.JoinHostPort(host.Hostname(), cmp.Or(host.Port(), defaultPort)))
	}
	return addresses
}
