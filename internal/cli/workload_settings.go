package cli

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/internal/cli/parse"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
)

// workloadSetting has its value as it is written in a workload file.
type workloadSetting struct {
	model.WorkloadSetting

	value     string
	isDefault bool
}

// settingsOf returns a workload's settings, or the defaults for nil.
func settingsOf(w *rest.Workload) (all []workloadSetting) {
	var byKey map[string]any
	text, _ := json.Marshal(w)       // it was decoded from JSON
	_ = json.Unmarshal(text, &byKey) // that text is an object, or null
	defaults := model.DefaultWorkload("")
	for _, s := range model.WorkloadSettings() {
		usual := written(s.Of(&defaults))
		value := usual
		if given := byKey[s.APIKey()]; given != nil {
			value = written(given)
		}
		all = append(all, workloadSetting{s, value, value == usual})
	}
	return all
}

func written(value any) string {
	switch v := value.(type) {
	case float64:
		return app.ShortDuration(time.Duration(v * float64(time.Second)))
	case time.Duration:
		return app.ShortDuration(v)
	case string:
		if !rest.WhenCutOff(v).Valid() {
			return strconv.Quote(v)
		}
	}
	return fmt.Sprint(value)
}

// exampleSettings returns the lines of a workload file for a help text.
func exampleSettings() string {
	var text strings.Builder
	for _, s := range settingsOf(nil) {
		fmt.Fprintf(&text, "  %-24s # %s\n", s.Key+": "+s.value, s.Help)
	}
	return text.String()
}

// readSettings converts the settings of a workload file to a request.
func readSettings(given map[string]yaml.Node) (request rest.WorkloadRequest, err error) {
	keys := []string{"group", "subscriptions"}
	byAPIKey := map[string]any{}
	for _, s := range model.WorkloadSettings() {
		keys = append(keys, s.Key)
		if node, found := given[s.Key]; found {
			if byAPIKey[s.APIKey()], err = readSetting(&s, &node); err != nil {
				return request, err
			}
		}
	}
	for _, key := range slices.Sorted(maps.Keys(given)) {
		if slices.Contains(keys, key) {
			continue
		}
		hint := ""
		if meant := spelling.NearMiss(key, keys); meant != "" {
			hint = " (did you mean " + meant + "?)"
		}
		return request, fmt.Errorf("line %d: there is no setting %s%s", given[key].Line, key, hint)
	}
	text, _ := json.Marshal(byAPIKey) // it has only booleans, strings and finite numbers
	err = json.Unmarshal(text, &request)
	return request, err
}

// readSetting returns a value in the API's form. An empty value becomes nil, so that the setting gets its default.
func readSetting(s *model.WorkloadSetting, node *yaml.Node) (any, error) {
	var text *string
	if err := node.Decode(&text); err != nil || text == nil {
		return nil, err
	}
	switch s.Of(&model.Workload{}).(type) {
	case time.Duration:
		length, err := parse.Length(*text)
		if err != nil {
			return nil, fmt.Errorf("line %d: %q is not a duration such as 30s or 5m", node.Line, *text)
		}
		return length.Seconds(), nil
	case bool:
		var on bool
		err := node.Decode(&on)
		return on, err
	}
	return *text, nil
}
