package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/internal/cli/parse"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
)

// workloadSetting is a setting with its value, formatted as in a workload file.
type workloadSetting struct {
	model.GroupSetting

	value string
}

// settingsOf returns a workload's settings, or the defaults for nil.
func settingsOf(w *rest.Workload) (all []workloadSetting) {
	var byKey map[string]any
	text, _ := json.Marshal(w)       // it was decoded from JSON
	_ = json.Unmarshal(text, &byKey) // that text is an object, or null
	defaults := model.DefaultWorkload("")
	for _, s := range model.WorkloadSettings() {
		value := formatSettingValue(s.Value(&defaults))
		if given := byKey[s.APIKey()]; given != nil {
			if seconds, is := given.(float64); is && s.IsDuration() {
				given = time.Duration(seconds * float64(time.Second))
			}
			value = formatSettingValue(given)
		}
		all = append(all, workloadSetting{s, value})
	}
	return all
}

func formatSettingValue(value any) string {
	switch v := value.(type) {
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	case time.Duration:
		return app.ShortDuration(v)
	case *time.Duration, *int: // only a default has these types
		return "null"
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
		fmt.Fprintf(&text, "  %-28s # %s\n", s.Key+": "+s.value, s.Help)
	}
	return text.String()
}

// readSettings converts the settings of a workload file to a request. Its error lists every wrong setting.
func readSettings(given map[string]yaml.Node) (request rest.WorkloadRequest, _ error) {
	inFileOrder := slices.SortedFunc(maps.Keys(given), func(a, b string) int {
		return cmp.Or(given[a].Line-given[b].Line, given[a].Column-given[b].Column)
	})
	all := model.WorkloadSettings()
	byAPIKey := map[string]any{}
	var wrong []error
	for _, key := range inFileOrder {
		node := given[key]
		i := slices.IndexFunc(all, func(s model.GroupSetting) bool { return s.Key == key })
		if i < 0 {
			wrong = append(wrong, fmt.Errorf("line %d: %w", node.Line, unknownSetting(key)))
			continue
		}
		value, err := readSetting(&all[i], &node)
		byAPIKey[all[i].APIKey()] = value
		wrong = append(wrong, err)
	}
	if err := errors.Join(wrong...); err != nil {
		return request, err
	}
	text, _ := json.Marshal(byAPIKey) // it has only booleans, strings and finite numbers
	err := json.Unmarshal(text, &request)
	return request, err
}

func unknownSetting(key string) error {
	keys := []string{"group", "subscriptions"}
	for _, s := range model.WorkloadSettings() {
		keys = append(keys, s.Key)
	}
	if meant := spelling.NearMiss(key, keys); meant != "" {
		return fmt.Errorf("there is no setting %s (did you mean %s?)", key, meant)
	}
	return fmt.Errorf("there is no setting %s", key)
}

// readSetting returns a pointer to the value in the API's form. It is nil for null, which means the default.
func readSetting(s *model.GroupSetting, node *yaml.Node) (any, error) {
	switch s.Value(&model.Workload{}).(type) {
	case time.Duration, *time.Duration:
		if node.Value == "off" && s.CanBeOff {
			return new(fileDuration), nil
		}
		return decodeYAML[fileDuration](node)
	case bool:
		return decodeYAML[bool](node)
	case *int:
		return decodeYAML[int](node)
	}
	return decodeYAML[string](node)
}

func decodeYAML[T any](node *yaml.Node) (value *T, _ error) {
	err := node.Decode(&value)
	return value, err
}

// fileDuration is a duration in a workload file, such as 30s. Its value is in seconds.
type fileDuration float64

// UnmarshalYAML implements yaml.Unmarshaler.
func (d *fileDuration) UnmarshalYAML(node *yaml.Node) error {
	length, err := parse.Length(node.Value)
	if err != nil {
		return fmt.Errorf("%q is not a duration such as 30s or 5m", node.Value)
	}
	*d = fileDuration(length.Seconds())
	return nil
}
