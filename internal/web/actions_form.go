package web

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// The names of an action's fields, besides those of the view whose filter a bulk action takes over.
const (
	paramBack    = "back"
	paramSeen    = "seen"
	paramTyped   = "typed"
	paramOnce    = "once"
	paramPeer    = "peer"
	paramOrphan  = "orphan"
	paramWebhook = "webhook"
	paramMessage = "delivery"
	paramAll     = "all"
	paramReason  = "reason"
	paramTarget  = "target"
	paramWith    = "with"
	paramOverlap = "overlap"
	paramPlan    = "plan"
	paramSilence = "silence"
	paramPeers   = "peers"
	paramSubs    = "subscriptions"
	paramFor     = "for"
	// paramIn is the group that a person chooses, which is not the one that the page is narrowed to.
	paramIn       = "in"
	paramStrategy = "strategy"
)

const (
	// maxBulk bounds what one request does; more are refused, with the advice to narrow the filter.
	maxBulk = 1000
	// typedAbove is the number of objects above which the count must be typed.
	typedAbove = 20
)

// form is what an action was sent.
type form struct {
	name, title string
	posted      bool
	values      url.Values
	// view is the action's own page, with what it must carry in its address.
	view view
	// back is where the reader came from, below the base path.
	back string
}

// readForm reads the query of a GET, or the body of a POST.
func (s *site) readForm(w http.ResponseWriter, r *http.Request, name string) (*form, error) {
	values := r.URL.Query()
	if r.Method == http.MethodPost {
		if kind, _, err := mime.ParseMediaType(r.Header.Get("Content-Type")); err != nil ||
			kind != "application/x-www-form-urlencoded" {
			return nil, model.Invalid("/form", "must be sent as application/x-www-form-urlencoded, which is how a page sends it")
		}
		r.Body = http.MaxBytesReader(w, r.Body, maxAction)
		if err := r.ParseForm(); err != nil {
			return nil, model.Invalid("/form", fmt.Sprintf("cannot be read; it may have at most %d KiB", maxAction>>10))
		}
		values = r.PostForm
	}
	f := &form{name: name, values: values, posted: r.Method == http.MethodPost, back: localPath(values.Get(paramBack))}
	f.view = view{
		route: actionsPrefix + name, localTime: values.Get(paramTime) == "local",
		paused: values.Get(paramRefresh) == "off", reader: s.readerOf(r),
	}
	f.view.more = url.Values{}
	for _, h := range f.carried() {
		f.view.more.Add(h.Name, h.Value)
	}
	return f, nil
}

// onceToken tells this form from every other, "" where it carries no token. It is bound to all that the form says:
// another form that borrows the token is another form.
func (f *form) onceToken() string {
	if f.values.Get(paramOnce) == "" {
		return ""
	}
	return digest(f.name, f.values.Encode())
}

// carriedNames are the fields that name what an action is about, in the order in which forms have them.
func carriedNames() []string {
	return []string{
		paramPeer, paramOrphan, paramWebhook, paramMessage, paramPlan, paramSilence, paramAll,
		paramGroup, paramStatus, paramQ, paramLabel, paramState, paramClaim, paramCause, paramFlag, paramInstance,
		paramTime,
	}
}

// carried are the fields that go with the form unseen.
func (f *form) carried() []views.Hidden {
	var list []views.Hidden
	for _, name := range carriedNames() {
		for _, value := range f.values[name] {
			if value != "" {
				list = append(list, views.Hidden{Name: name, Value: value})
			}
		}
	}
	return append(list, views.Hidden{Name: paramBack, Value: f.back})
}

// filter is the list that a bulk action was asked for from.
func (f *form) filter(route string) (view, error) { return parseView(route, f.values) }

// localPath lets a form send a reader to this dashboard's own pages only.
func localPath(path string) string {
	u, err := url.Parse(path)
	if err != nil || u.IsAbs() || u.Host != "" || u.User != nil || !strings.HasPrefix(path, "/") ||
		strings.HasPrefix(path, "//") ||
		strings.ContainsFunc(path, func(r rune) bool { return r < ' ' || r == '\\' || r == 0x7f }) {
		return "/"
	}
	return address("", u.EscapedPath(), u.Query())
}

// peerValue names a peer in a form: group and id, whatever characters they hold.
func peerValue(group, id string) string { return url.PathEscape(group) + "/" + url.PathEscape(id) }

func peerOf(value string) (model.PeerKey, bool) {
	group, id, found := strings.Cut(value, "/")
	g, wrongGroup := url.PathUnescape(group)
	i, wrongID := url.PathUnescape(id)
	return model.PeerKey{Group: g, InstanceID: i}, found && wrongGroup == nil && wrongID == nil
}

// peers are those that a form names, each once.
func (f *form) peers() ([]model.PeerKey, error) {
	var keys []model.PeerKey
	for _, value := range f.values[paramPeer] {
		k, ok := peerOf(value)
		if !ok {
			return nil, model.Invalid("/"+paramPeer, "is not a peer's name as the pages write it")
		}
		if !slices.Contains(keys, k) {
			keys = append(keys, k)
		}
	}
	return keys, nil
}

// digest is a short name for what somebody saw.
func digest(parts ...string) string {
	h := sha256.New()
	for _, p := range parts {
		h.Write([]byte(p))
		h.Write([]byte{0})
	}
	return hex.EncodeToString(h.Sum(nil)[:8])
}

// nothingChosen is the answer to a bulk action without objects.
func nothingChosen(noun string) error {
	return &refusal{
		http.StatusUnprocessableEntity, "Nothing is chosen",
		"Go back and tick the " + noun + " that you mean, or the box for all that match.",
	}
}

func tooMany(total int, noun string) error {
	return &refusal{
		http.StatusUnprocessableEntity, "These are too many at once",
		fmt.Sprintf("%s %s match; one step takes at most %s. Go back and narrow the filter, by group or by name.",
			grouped(total), noun, grouped(maxBulk)),
	}
}
