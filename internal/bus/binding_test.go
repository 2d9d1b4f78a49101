package bus

import (
	"strings"
	"testing"

	"github.com/coordsvc/coordsvc/internal/model"
)

func TestParseBinding_ABindingIsASourceAndTheGroupOfItsMessages(t *testing.T) {
	long := strings.Repeat("x", MaxName)
	for text, want := range map[string]Binding{
		"events=orders":      {Source: "events", Group: "orders"},
		"events":             {Source: "events", Group: model.DefaultGroup},
		"a.b:c=g=h":          {Source: "a.b:c", Group: "g=h"},
		long + "=" + long:    {Source: long, Group: long},
		"ereignisse=größere": {Source: "ereignisse", Group: "größere"},
	} {
		got, err := ParseBinding(text)
		if err != nil || got != want {
			t.Errorf("%q is read as %+v, %v", text, got, err)
		}
		if again, err := ParseBinding(got.String()); err != nil || again != want {
			t.Errorf("%q is written as %q, and read again as %+v, %v", text, got, again, err)
		}
	}
	for _, text := range []string{
		"", "=", "=orders", "events=", long + "x=g", "e=" + long + "x", "e=a\x00b", "e=a\xff", "\xff=g",
	} {
		if got, err := ParseBinding(text); err == nil || !strings.Contains(err.Error(), "SOURCE=GROUP") {
			t.Errorf("%q is read as %+v, %v", text, got, err)
		}
	}
}
