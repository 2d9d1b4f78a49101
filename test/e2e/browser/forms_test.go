//go:build browser

package browser

import (
	"net/http"
	"net/url"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
)

// fill replaces the text of a form's field.
func (b *tab) fill(field, text string) {
	b.t.Helper()
	selector := `form.asked [name="` + field + `"]`
	b.do(chromedp.WaitVisible(chromedp.CSS(selector)))
	eval[bool](b, `document.querySelector(`+quoted(selector)+`).value = `+quoted(text)+`; true`)
}

func (b *tab) field(name string) string {
	b.t.Helper()
	return eval[string](b, `document.querySelector('form.asked [name="`+name+`"]').value`)
}

func (b *tab) reload() {
	b.t.Helper()
	b.open(eval[string](b, `location.href`))
}

func TestEachKindOfWebhookIsEditedReloadedAndSavedTwice(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	b.failing = true
	for _, c := range []struct {
		webhook      map[string]any
		field, typed string
	}{
		{map[string]any{"headers": map[string]string{"X-Key": "a1b2c3d4"}}, "types", "orphan.*, peer.stale"},
		{map[string]any{"format": "slack"}, "groups", "orders"},
		{map[string]any{"format": "ping"}, "name", "switch"},
		{map[string]any{"format": "pagerduty", "routing_key": "0123456789abcdef0123456789abcdef"}, "description", "x"},
		{map[string]any{"template": `{"text": "{{text}}"}`}, "template", "{\n  \"content\": \"{{text}}\"\n}"},
	} {
		c.webhook["url"] = "http://127.0.0.1:9/hook?key=abc123"
		id, _ := s.post("/v1/webhooks", c.webhook)["id"].(string)
		edit := s.url("/actions/edit-webhook?webhook=" + id)

		b.open(edit)
		b.fill("url", "http://127.0.0.1:9/hook?[redacted]")
		b.confirm("Edit")
		b.says("#b-notice", "give the whole URL")
		b.reload()
		b.fill(c.field, c.typed)
		b.confirm("Edit")
		b.says("#result", "The webhook is saved")

		b.open(edit)
		assert.Equal(t, c.typed, b.field(c.field))
		var first, second map[string]any
		s.get("/v1/webhooks/"+id, &first)
		b.confirm("Edit")
		b.says("#result", "The webhook is saved")
		s.get("/v1/webhooks/"+id, &second)
		for _, key := range []string{"url", "headers", "event_types", "groups", "template", "name", "description"} {
			assert.Equal(t, first[key], second[key], key)
		}
	}
}

func TestAnOutdatedFormKeepsAColleaguesChange(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	b.failing = true
	id, _ := s.register("http://127.0.0.1:9/")
	b.open(s.url("/actions/edit-webhook?webhook=" + id))
	b.fill("description", "mine")
	s.send(http.MethodPatch, "/v1/webhooks/"+id, map[string]any{"groups": []string{"theirs"}, "description": "theirs"})
	b.confirm("Edit")
	b.says(".warning", "Somebody has changed Description to “theirs”")
	assert.Equal(t, []string{"theirs", "mine"}, []string{b.field("groups"), b.field("description")})
	b.confirm("Edit")
	b.says("#result", "The webhook is saved")
	var saved struct {
		Groups      []string
		Description string
	}
	s.get("/v1/webhooks/"+id, &saved)
	assert.Equal(t, []string{"theirs", "mine"}, append(saved.Groups, saved.Description))
}

func TestEachFormSurvivesARefusalAndAReloadAndIsSavedTwice(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	b.failing = true
	s.send(http.MethodPut, "/v1/workloads/default", map[string]any{"subscriptions": []string{"a", "b"}})
	ofA, ofB := "?subscription="+url.QueryEscape("default/a"), "?subscription="+url.QueryEscape("default/b")
	for _, c := range []struct {
		first, second, title string
		field, wrong, right  string
		others               map[string]string
		result               string
	}{
		{"set-checkpoint" + ofA, "set-checkpoint" + ofA, "Set the", "value", "page 7", "7", nil, "Set the checkpoint"},
		{"pause" + ofA, "pause" + ofB, "Pause", "reason", "  ", "migration", nil, "Paused"},
		{"silence", "silence", "Silence", "peers", "a, b", "a", map[string]string{"reason": "x"}, "are silenced"},
	} {
		submit := func(text string) {
			for field, other := range c.others {
				b.fill(field, other)
			}
			b.fill(c.field, text)
			b.confirm(c.title)
		}
		for _, action := range []string{c.first, c.second} {
			b.open(s.url("/actions/" + action))
			submit(c.wrong)
			b.says("#b-notice", "This was not done")
			b.reload()
			submit(c.right)
			b.says("#result", c.result)
			b.reload()
		}
	}
}

func TestThePageOfANewSecretSurvivesAReload(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	id, _ := s.register("http://127.0.0.1:9/")
	for action, title := range map[string]string{"rotate-secret?webhook=" + id: "Rotate", "add-webhook": "Add"} {
		b.open(s.url("/actions/" + action))
		for range 2 {
			if title == "Add" {
				b.fill("url", "http://127.0.0.1:9/")
			}
			b.confirm(title)
			b.says("#part-secret", "whsec_")
			b.reload()
		}
	}
}
