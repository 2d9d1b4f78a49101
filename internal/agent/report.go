package agent

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/internal/model"
)

// report is the state that a child reports. An absent field keeps its value.
type report struct {
	Subscriptions *[]string            `json:"subscriptions"`
	InFlight      *int64               `json:"in_flight_count"`
	Progress      *int64               `json:"progress"`
	Messages      *model.MessageCounts `json:"messages"`
}

// apply copies the report's values to the worker.
func (s *report) apply(w *client.Worker) {
	if s.Subscriptions != nil {
		w.SetSubscriptions(*s.Subscriptions)
	}
	if s.InFlight != nil {
		w.SetInFlight(*s.InFlight)
	}
	if s.Progress != nil {
		w.SetProgress(*s.Progress)
	}
	if s.Messages != nil {
		w.SetMessages(s.Messages.Succeeded, s.Messages.Failed)
	}
}

// readReport parses the content of the state file.
func readReport(text []byte) (*report, error) {
	s := &report{}
	if err := json.Unmarshal(text, s); err != nil {
		return nil, fmt.Errorf(`not JSON such as {"subscriptions": ["a"], "in_flight_count": 3, "progress": 17}: %w`,
			err)
	}
	if s.Subscriptions != nil {
		if err := checkNames(*s.Subscriptions); err != nil {
			return nil, err
		}
	}
	messages := cmp.Or(s.Messages, &model.MessageCounts{})
	return s, checkCounts(s.InFlight, s.Progress, &messages.Succeeded, &messages.Failed)
}

func checkCounts(counts ...*int64) error {
	for _, n := range counts {
		if n != nil && *n < 0 {
			return fmt.Errorf("a count is %d; give 0 or more", *n)
		}
	}
	return nil
}

// readNames reads a list of names: as JSON, or by commas and lines for shells.
func readNames(text []byte) ([]string, error) {
	text = bytes.TrimSpace(text)
	names := []string{}
	switch {
	case bytes.HasPrefix(text, []byte("[")):
		if err := json.Unmarshal(text, &names); err != nil {
			return nil, fmt.Errorf(`not a JSON list of names such as ["a", "b"]: %w`, err)
		}
	case bytes.HasPrefix(text, []byte("{")):
		s, err := readReport(text)
		if err != nil {
			return nil, err
		}
		if s.Subscriptions == nil {
			return nil, errors.New(`the object has no "subscriptions"`)
		}
		names = *s.Subscriptions
	default:
		for _, name := range strings.FieldsFunc(string(text),
			func(r rune) bool { return r == ',' || r == '\n' || r == '\r' }) {
			name = strings.TrimSpace(name)
			if name != "" {
				names = append(names, name)
			}
		}
	}
	return names, checkNames(names)
}

// checkNames applies the service's limits. A worker whose heartbeats are refused would turn stale.
func checkNames(names []string) error {
	limits := model.DefaultLimits()
	if len(names) > limits.Subscriptions {
		return fmt.Errorf("%d subscriptions; the service accepts %d", len(names), limits.Subscriptions)
	}
	total := 0
	for _, name := range names {
		total += len(name)
		switch {
		case name == "" || len(name) > limits.IDBytes || !utf8.ValidString(name):
			return fmt.Errorf("the subscription %.40q: a name has 1 to %d bytes of UTF-8", name, limits.IDBytes)
		case strings.ContainsFunc(name, unicode.IsControl):
			return fmt.Errorf("the subscription %.40q holds a control character", name)
		}
	}
	if total > limits.SubscriptionsBytes {
		return fmt.Errorf("the names of the subscriptions have %d bytes together; the service accepts %d", total,
			limits.SubscriptionsBytes)
	}
	return nil
}
