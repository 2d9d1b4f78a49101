package web

import (
	"cmp"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// page is what every page has around its content.
func (s *site) page(r *http.Request, v view, sum coordinator.Summary, title string) views.Page {
	utc, local, off := v, v, v.values()
	utc.localTime, local.localTime = false, true
	off.Set(paramRefresh, "off")
	var pausedAt *views.Instant
	if v.paused {
		pausedAt = until(sum.Now, sum.Now)
	}
	return views.Page{
		Title:       docTitle(sum.OpenOrphans, title),
		Theme:       theme(r),
		LocalTime:   v.localTime,
		RefreshOn:   !v.paused,
		PausedAt:    pausedAt,
		ReadOnly:    s.ReadOnly(r.Context()),
		OpenOrphans: sum.OpenOrphans,
		Assets:      s.assets.links(),
		Links: views.PageLinks{
			Home: s.homeURL(v), Docs: s.BasePath + "/docs", Stream: s.BasePath + "/live",
			RefreshOn: s.url(v), RefreshOff: address(s.BasePath, v.route, off),
			TimeUTC: s.url(utc), TimeLocal: s.url(local),
			ThemeSystem: s.themeURL(v, "system"), ThemeLight: s.themeURL(v, "light"), ThemeDark: s.themeURL(v, "dark"),
			HeaderPart: s.partURL(v, "header"),
		},
		Nav:     s.navigation(v, sum),
		Banners: s.silenceBanners(sum.Now),
		Result:  result(r),
		Header:  s.header(sum),
		Account: s.account(r),
		Groups:  s.groupSwitch(v, sum),
	}
}

// groupSwitch leads to the same view of another group, on its first page; from a peer to its group's peers.
func (s *site) groupSwitch(v view, sum coordinator.Summary) *views.GroupSwitch {
	to := v
	switch {
	case strings.HasPrefix(v.route, "/peers/"):
		to = view{route: "/peers", localTime: v.localTime}
	case v.route == "/system" || v.under("/webhooks") || v.under("/actions"):
		return nil
	}
	to.group, to.cursor, to.claimsCursor, to.instance = "", "", "", ""
	sw := &views.GroupSwitch{
		Part: s.partURL(v, "groups"), Action: s.BasePath + to.route, Keep: hidden(to.values()), Group: v.group,
	}
	if len(sum.Groups) > coordinator.MaxGroups { // the name is typed then
		return sw
	}
	groups := []option{{"", "All groups"}}
	for _, g := range sum.Groups {
		groups = append(groups, option{g.Group, g.Group})
	}
	sw.Choices = selectOf(paramGroup, "Group", v.group, groups).Choices
	return sw
}

func docTitle(orphans int, title string) string {
	if orphans == 0 {
		return title
	}
	return "(" + strconv.Itoa(orphans) + ") " + title
}

func (s *site) header(sum coordinator.Summary) views.Header {
	return views.Header{
		Leader: sum.Leader.Identity, Epoch: sum.Leader.Epoch, Replica: cmp.Or(sum.Leader.Replica, s.Identity),
		Version: s.Version, Parts: sum.Parts,
	}
}

// banners are what a reader must know before the numbers, the loudest first. group narrows them; "" is all.
func (s *site) banners(sum coordinator.Summary, group string) []views.Banner {
	list := s.partBanners(sum)
	for _, g := range sum.Groups {
		if group == "" || group == g.Group {
			list = append(list, s.groupBanners(sum.Now, g)...)
		}
	}
	if sum.GraceUntil.After(sum.Now) {
		list = append(list, views.Banner{
			ID: "b-grace", Tone: views.ToneInfo, Title: "The service was interrupted",
			Text:  "Peers that could not reach it do not turn stale before",
			Until: until(sum.Now, sum.GraceUntil),
		})
	}
	return list
}

func until(now, t time.Time) *views.Instant {
	i := clockOf(now, t)
	return &i
}

func (s *site) partBanners(sum coordinator.Summary) []views.Banner {
	var list []views.Banner
	if sum.Leader.Identity == "" {
		list = append(list, views.Banner{
			ID: "b-leader", Tone: views.ToneAlert, Title: "Nobody leads",
			Text:  "Workers go on, and everything they ask waits for a leader. This is what was known at",
			Until: until(sum.Now, cmp.Or(s.AsOf(), sum.Now)),
		})
	}
	for i := range sum.Parts {
		if p := &sum.Parts[i]; !p.Ready {
			list = append(list, views.Banner{
				ID: elementID("b", p.Name), Tone: views.ToneAlert,
				Title: capital(p.Name) + " unavailable", Text: consequence(p.Name), Reason: p.Reason,
			})
		}
	}
	return list
}

// consequence says what goes on and what waits while a part is away.
func consequence(part string) string {
	switch part {
	case "bus":
		return "HTTP goes on, and announced shutdowns count. The silence of peers that beat over the bus does not count until it is back."
	case "store":
		return "What must last, like shutdowns and claims, is refused with 503 until it is back."
	case "elector":
		return "No leader can be elected until it is back."
	case "certificate":
		return "The newest version of the TLS certificate cannot be used, or it has ended; the last good one is still shown to callers."
	case "tokens":
		return "The newest version of the token file cannot be used; the one before it stays in force, and tokens that were taken out since still count."
	}
	return ""
}

func (s *site) groupBanners(now time.Time, g coordinator.GroupSummary) []views.Banner {
	list := s.workloadBanners(&g)
	if !g.MassStaleUntil.IsZero() {
		list = append(list, views.Banner{
			ID: elementID("b", "mass", g.Group), Tone: views.ToneWarn, Title: "Mass staleness in " + g.Group,
			Text:  "Half of its peers or more fell silent at once, which points at the network. Orphan events are held until",
			Until: until(now, g.MassStaleUntil),
		})
	}
	if g.Conflicts > 0 {
		list = append(list, s.conflictBanner(g))
	}
	return list
}

const conflictsNamed = 3

func (s *site) conflictBanner(g coordinator.GroupSummary) views.Banner {
	var lines []string
	for i, c := range s.Service.Conflicts(g.Group, conflictsNamed+1) {
		if i == conflictsNamed {
			lines = append(lines, "…")
			break
		}
		lines = append(lines, c.Subscription+" by "+some(c.Peers, conflictsNamed))
	}
	return views.Banner{
		ID: elementID("b", "conflict", g.Group), Tone: views.ToneWarn,
		Title: counted(g.Conflicts, "subscription", "subscriptions") + " processed twice in " + g.Group,
		Text:  strings.Join(lines, "; "),
	}
}
