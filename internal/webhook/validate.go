package webhook

import (
	"context"
	"fmt"
	"net/textproto"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"golang.org/x/net/http/httpguts"

	"github.com/coordsvc/coordsvc/internal/model"
)

const (
	maxURLBytes         = 2048
	maxDescriptionBytes = 1024
	maxEventTypes       = 64
	maxGroups           = 256
	maxHeaders          = 32
	maxHeaderBytes      = 4096
	maxNameBytes        = 255
	lookupTimeout       = 2 * time.Second
)

// fieldErrors collects the validation errors of a request.
type fieldErrors []model.FieldError

func (f *fieldErrors) add(pointer, format string, args ...any) {
	*f = append(*f, model.FieldError{Pointer: pointer, Detail: fmt.Sprintf(format, args...)})
}

func (f fieldErrors) err() error {
	if len(f) == 0 {
		return nil
	}
	return &model.InvalidError{Fields: f}
}

// urlChecker checks which URLs a webhook may have.
type urlChecker struct {
	guard    addressGuard
	resolver Resolver
}

// checkerFor returns the checker for a team's webhook, or for one of the service's admin.
func (a urlChecker) checkerFor(ofTeam bool) urlChecker {
	if ofTeam {
		a.guard = a.guard.forTeams()
	}
	return a
}

// checkURL requires an absolute http or https URL whose address is allowed. A name that does not resolve is no error,
// because the dialler checks the address at every attempt.
func (a urlChecker) checkURL(ctx context.Context, raw string, f *fieldErrors) {
	const pointer = "/url"
	if raw == "" {
		f.add(pointer, "is required")
		return
	}
	if len(raw) > maxURLBytes {
		f.add(pointer, "has %d bytes, at most %d are allowed", len(raw), maxURLBytes)
		return
	}
	u, err := url.Parse(raw)
	switch {
	case err != nil ||
		strings.ContainsFunc(raw, func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }):
		f.add(pointer, "is not a URL")
	case u.Scheme != "http" && u.Scheme != "https":
		f.add(pointer, "must start with http:// or https://")
	case u.Hostname() == "" || u.Opaque != "":
		f.add(pointer, "has no host")
	case !validPort(u):
		f.add(pointer, "has a port outside 1 to 65535")
	case isRedacted(u):
		f.add(pointer, "has a part that was hidden from you; give the whole URL, with its key or password")
	case u.Fragment != "":
		f.add(pointer, "has a fragment, which would not be sent")
	default:
		if err := a.guard.checkHost(ctx, a.resolver, u.Hostname()); isRefusal(err) {
			f.add(pointer, "%s", err.Error())
		}
	}
}

// isRedacted reports whether a URL was copied from a response, which hides its secrets.
func isRedacted(u *url.URL) bool {
	password, _ := u.User.Password()
	query, _ := url.QueryUnescape(u.RawQuery)
	return password == "xxxxx" || strings.Contains(u.Path+"?"+query, redacted) // url.URL.Redacted writes the former
}

func validPort(u *url.URL) bool {
	if u.Port() == "" {
		return !strings.HasSuffix(u.Host, ":")
	}
	port, err := strconv.Atoi(u.Port())
	return err == nil && port >= 1 && port <= 65535
}

// checkEventTypes rejects patterns that can never match. It returns the list without duplicates, or the default for an
// empty one.
func checkEventTypes(patterns []string, f *fieldErrors) []string {
	if patterns != nil && len(patterns) == 0 {
		f.add("/event_types", "is empty; name at least one type or pattern, or leave it out for %s", defaultEventTypes)
	}
	if len(patterns) > maxEventTypes {
		f.add("/event_types", "has %d entries, at most %d are allowed", len(patterns), maxEventTypes)
		return nil
	}
	var list []string
	for i, p := range patterns {
		p = strings.TrimSpace(p)
		if !knownPattern(p) {
			f.add("/event_types/"+strconv.Itoa(i),
				"%+.64q is neither an event type, nor a family such as orphan.*, nor *", p)
			continue
		}
		if !slices.Contains(list, p) {
			list = append(list, p)
		}
	}
	if len(list) == 0 {
		return []string{defaultEventTypes}
	}
	return list
}

func knownPattern(pattern string) bool {
	return pattern == "*" || slices.ContainsFunc(model.EventTypes(), func(t model.EventType) bool {
		if string(t) == pattern {
			return true
		}
		family, _, _ := strings.Cut(string(t), ".")
		return pattern == family+".*"
	})
}

func checkDescription(s string, f *fieldErrors) {
	switch {
	case len(s) > maxDescriptionBytes:
		f.add("/description", "has %d bytes, at most %d are allowed", len(s), maxDescriptionBytes)
	case !utf8.ValidString(s):
		f.add("/description", "is not UTF-8")
	case strings.ContainsFunc(s, unicode.IsControl):
		f.add("/description", "contains a control character")
	}
}

// checkHeaders returns the headers under their canonical names.
func checkHeaders(headers map[string]string, f *fieldErrors) map[string]string {
	if len(headers) > maxHeaders {
		f.add("/headers", "has %d entries, at most %d are allowed", len(headers), maxHeaders)
		return nil
	}
	list := make(map[string]string, len(headers))
	for name, value := range headers {
		pointer := "/headers/" + pointerEscape(name)
		canonical := textproto.CanonicalMIMEHeaderKey(name)
		_, twice := list[canonical]
		switch {
		case !httpguts.ValidHeaderFieldName(name) || len(name) > maxNameBytes:
			f.add(pointer, "is not a header name")
		case reservedHeader(canonical):
			f.add(pointer, "is set by the service and cannot be chosen")
		case twice:
			f.add(pointer, "appears twice")
		case strings.Contains(value, redacted):
			f.add(pointer, "has a value that was hidden from you; give the whole value")
		case len(value) > maxHeaderBytes:
			f.add(pointer, "has %d bytes, at most %d are allowed", len(value), maxHeaderBytes)
		case !httpguts.ValidHeaderFieldValue(value) || !utf8.ValidString(value):
			f.add(pointer, "contains a character that no header value may have")
		default:
			list[canonical] = value
		}
	}
	slices.SortFunc(*f, func(a, b model.FieldError) int { return strings.Compare(a.Pointer, b.Pointer) })
	return list
}

// reservedHeader reports whether the service sets a header itself, as it does for the signature, the body and the
// connection.
func reservedHeader(canonical string) bool {
	switch canonical {
	case "Host", "Content-Length", "Content-Type", "Content-Encoding", "Accept-Encoding", "Connection", "Keep-Alive",
		"Te", "Trailer", "Transfer-Encoding", "Upgrade", "Expect", "Http2-Settings":
		return true
	}
	return strings.HasPrefix(canonical, "Webhook-") || strings.HasPrefix(canonical, "Proxy-")
}

func pointerEscape(token string) string {
	return strings.NewReplacer("~", "~0", "/", "~1").Replace(token)
}

func checkSecret(secret string, f *fieldErrors) string {
	if secret == "" {
		return newSecret()
	}
	if _, err := secretKey(secret); err != nil {
		f.add("/secret", "%s", err.Error())
	}
	return secret
}
