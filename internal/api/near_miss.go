package api

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/coordsvc/coordsvc/internal/api/contract"
	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
)

// Unknown keys are ignored, so that a newer client works with an older service. But an operator who mistypes a key
// would then get something other than what they asked for. So an operator's call fails on a "near miss", a name that
// resembles a known one. Workers' calls only warn, as on a bus: see wire.UnmarshalWithTypos.

// nearMissKey is the key in Echo's context for a mistyped key's error, which is sent only after the caller's access has
// been checked.
const nearMissKey = "near_miss"

// knownNames has the keys and query parameters that an operator's call accepts.
type knownNames struct {
	parameters, keys []string
	// responseKeys has the keys of the call's response. They are accepted in a request too, because a caller may edit a
	// response and send it back.
	responseKeys []string
	// items has the known names for each key whose value is a list of objects.
	items map[string]*knownNames
	// closed is true if the body's schema allows no additional properties.
	closed bool
	// changes is true if the call changes something.
	changes bool
	// pauses is true for a call that pauses subscriptions.
	pauses bool
}

// knownNamesByRoute returns the known names of each operator's call, by method and route.
func knownNamesByRoute(calls map[string]*contract.Call) map[string]*knownNames {
	all := map[string]*knownNames{}
	for _, call := range calls {
		if forOperators(call) {
			all[call.Method+echoRoute(call.Path)] = knownNamesOf(call)
		}
	}
	return all
}

// forOperators reports whether operators make a call. That includes reads which workers may make too.
func forOperators(call *contract.Call) bool {
	return !slices.Contains(call.Scopes, auth.Worker) || call.Method == http.MethodGet && len(call.Scopes) > 1
}

func knownNamesOf(call *contract.Call) *knownNames {
	body := call.Request.JSON()
	v := &knownNames{
		parameters: mapSlice(call.Query(), func(p *contract.Parameter) string { return p.Name }),
		keys:       body.Keys(), responseKeys: call.ResponseKeys(), items: map[string]*knownNames{},
		changes: call.Method != http.MethodGet, pauses: strings.HasSuffix(call.Path, "/pause"),
	}
	v.closed = len(v.keys) > 0 && body.MaxProperties != nil
	for _, key := range v.keys {
		if keys := body.Properties[key].Items.Keys(); len(keys) > 0 {
			v.items[key] = &knownNames{keys: keys}
		}
	}
	return v
}

// checkQuery returns the first query parameter that is mistyped. v is nil for a worker's call.
func (v *knownNames) checkQuery(raw string) (name, detail string) {
	if v == nil || raw == "" {
		return "", ""
	}
	query, _ := url.ParseQuery(raw) // serve has checked it
	return v.nearMiss(slices.Sorted(maps.Keys(query)), v.parameters)
}

// checkObject is like checkQuery, for the keys of a JSON body. It leaves other mistakes to the decoder.
func (v *knownNames) checkObject(pointer string, body []byte) error {
	var object map[string]jsontext.Value
	if json.Unmarshal(body, &object, jsontext.AllowDuplicateNames(true)) != nil {
		return nil //nolint:nilerr // the decoder words it better
	}
	maps.DeleteFunc(object, func(key string, _ jsontext.Value) bool {
		return slices.Contains(v.responseKeys, key) && !slices.Contains(v.keys, key)
	})
	if key, detail := v.nearMiss(slices.Sorted(maps.Keys(object)), v.keys); key != "" {
		return model.Invalid(pointer+"/"+strings.NewReplacer("~", "~0", "/", "~1").Replace(key), detail)
	}
	for key, item := range v.items {
		var list []jsontext.Value
		_ = json.Unmarshal(object[key], &list, jsontext.AllowDuplicateNames(true)) // it may be absent
		for i, text := range list[:min(len(list), maxCompared)] {
			if err := item.checkObject(pointer+"/"+key+"/"+strconv.Itoa(i), text); err != nil {
				return err
			}
		}
	}
	return nil
}

// maxCompared limits how many unknown names of one request are compared with the known ones.
const maxCompared = 100

// These names restrict what a call changes, so the call also fails if they are in the wrong place.
const dryRun, pauseDuration = "dry_run", "duration_seconds"

// nearMiss finds a given name that is probably a typo of a known one.
func (v *knownNames) nearMiss(given, known []string) (name, detail string) {
	for _, name := range given[:min(len(given), maxCompared)] {
		if slices.Contains(known, name) {
			continue
		}
		meant := spelling.IntendedKey(name, given, known)
		switch misplaced := v.misplaced(name); {
		case meant != "":
			return name, spelling.NotKnown(meant)
		case misplaced != "":
			return name, misplaced
		case v.closed && slices.Equal(known, v.keys):
			return name, "is not known; the body has only " + strings.Join(known, ", ")
		}
	}
	return "", ""
}

// misplaced returns an explanation if a name such as dry_run was sent to a call or in a place where it has no effect.
// Otherwise it returns "".
func (v *knownNames) misplaced(name string) string {
	switch meant := spelling.NearMiss(name, []string{dryRun, pauseDuration}); {
	case meant == pauseDuration && v.pauses:
		return "is not known here; did you mean " + pauseDuration + " in the body?"
	case meant == dryRun && slices.Contains(v.parameters, dryRun):
		return "is not known here; did you mean " + dryRun + " in the URL's query?"
	case v.changes && spelling.SameExceptStyle(name, []string{dryRun}) != "":
		return "is not known; this call has no dry run"
	}
	return ""
}
