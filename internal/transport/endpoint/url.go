package endpoint

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// URL is a server's URL. Unlike other URLs, it may list several hosts.
type URL struct {
	Scheme string
	User   *url.Userinfo
	Hosts  []string
	Path   string
	Query  url.Values
}

var errURL = errors.New("is not of the form scheme://user:password@host:port,host:port; " +
	"in a password, write / ? # @ % & as %2F %3F %23 %40 %25 %26")

var (
	urlForm  = regexp.MustCompile(`^([A-Za-z][A-Za-z0-9+]*)://(?:([^/?#]*)@)?([^/?#@]+)(?:/([^?#@]*))?(?:\?([^#@]*))?$`)
	hostForm = regexp.MustCompile(`^(?:[\w.-]+|\[[\w:.%]+\])(?::(\d+))?$`)
)

// ParseURL parses a URL. Its error never quotes the input, because any part of it could be a misplaced password.
func ParseURL(raw string) (*URL, error) {
	parts := urlForm.FindStringSubmatch(strings.TrimSpace(raw))
	if parts == nil {
		return nil, errURL
	}
	scheme, login, hosts, path, query := parts[1], parts[2], parts[3], parts[4], parts[5]
	u := &URL{Scheme: strings.ToLower(scheme), Path: strings.Trim(path, "/")}
	var loginErr, queryErr error
	u.User, loginErr = parseLogin(login)
	// Keep + and ; as literal characters, because a password may contain them.
	u.Query, queryErr = url.ParseQuery(strings.NewReplacer("+", "%2B", ";", "%3B").Replace(query))
	for host := range strings.SplitSeq(hosts, ",") {
		u.Hosts = append(u.Hosts, strings.TrimSpace(host))
	}
	if loginErr != nil || queryErr != nil || slices.ContainsFunc(u.Hosts, isInvalidHost) {
		return nil, errURL
	}
	return u, nil
}

// WithPassword returns a URL with the given password. It returns the URL unchanged if it is malformed, or has a
// password already.
func WithPassword(raw, password string) string {
	u, err := ParseURL(raw)
	if err != nil || password == "" {
		return raw
	}
	if own, _ := u.User.Password(); own != "" {
		return raw
	}
	raw = strings.TrimSpace(raw)
	const hostsGroup = 3
	fromHosts := raw[urlForm.FindStringSubmatchIndex(raw)[2*hostsGroup]:]
	return u.Scheme + "://" + url.UserPassword(u.User.Username(), password).String() + "@" + fromHosts
}

func parseLogin(login string) (user *url.Userinfo, err error) {
	name, password, hasPassword := strings.Cut(login, ":")
	name, nameErr := url.PathUnescape(name)
	password, passwordErr := url.PathUnescape(password)
	switch {
	case hasPassword:
		user = url.UserPassword(name, password)
	case login != "":
		user = url.User(name)
	}
	return user, cmp.Or(nameErr, passwordErr)
}

func isInvalidHost(text string) bool {
	parts := hostForm.FindStringSubmatch(text)
	if parts == nil {
		return true
	}
	_, err := strconv.ParseUint(cmp.Or(parts[1], "0"), 10, 16)
	return err != nil
}

// String returns the URL without its credentials and parameters.
func (u *URL) String() string {
	return strings.TrimSuffix(u.Scheme+"://"+strings.Join(u.Hosts, ",")+"/"+u.Path, "/")
}

// Redacted returns the whole URL with its passwords masked.
func (u *URL) Redacted() string {
	const hidden = "xxxxx"
	text := u.String()
	if u.User != nil {
		user := url.User(hidden) // for Redis, a name alone is the password
		if password, _ := u.User.Password(); password != "" {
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

// BoolParam returns the value of a boolean query parameter, or usual if it is absent.
func (u *URL) BoolParam(name string, usual bool) (bool, error) {
	is, err := strconv.ParseBool(cmp.Or(u.Query.Get(name), strconv.FormatBool(usual)))
	if err != nil {
		return false, fmt.Errorf("has a %s that is neither true nor false", name)
	}
	return is, nil
}

// CheckParameters returns an error if the URL has a query parameter that is not among the known ones.
func (u *URL) CheckParameters(known ...string) error {
	for name := range u.Query {
		// Do not quote the name, which could be the rest of a password with an ampersand.
		if !slices.Contains(known, name) {
			return fmt.Errorf("has an unknown parameter; %s:// takes %s", u.Scheme,
				cmp.Or(strings.Join(known, ", "), "none"))
		}
	}
	return nil
}

// Addresses returns the hosts with their ports. The order is random, so a host that hangs cannot stop every attempt.
func (u *URL) Addresses(defaultPort string) (addresses []string) {
	for _, i := range rand.Perm(len(u.Hosts)) { //nolint:gosec // the order is no secret
		host := url.URL{Host: u.Hosts[i]}
		addresses = append(addresses, net.JoinHostPort(host.Hostname(), cmp.Or(host.Port(), defaultPort)))
	}
	return addresses
}
