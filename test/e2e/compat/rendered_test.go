//go:build compat

package compat

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"

	"github.com/coordsvc/coordsvc/test/breaks"
	"github.com/coordsvc/coordsvc/test/program"
)

// installations are values for each store, and for the optional objects.
// None creates a token, which the release chose at random.
var installations = map[string]string{
	"embedded":   "store=embedded,replicas=1",
	"kubernetes": "store=kubernetes,serviceMonitor.enabled=true,ingress.enabled=true,ingress.hosts[0].host=example.com",
	"postgres":   "store=postgres,postgres.existingSecret=database,tls.existingSecret=tls,tls.serverName=coordsvc.example.com",
	"consul":     "store=consul,consul.tokenSecret=consul",
	"url":        "store=url,storeURL.existingSecret=store,networkPolicy.restrictEgress=true",
}

func render(t *testing.T, dir, values string) string {
	t.Helper()
	return run(t, ".", program.Built(t, "kubernetes-tools/bin/helm"), "template", "coordsvc", dir,
		"--namespace", "coordsvc", "--set", "auth.existingSecret=tokens,image.tag=1,"+values)
}

// objects returns a rendering by kind and name, without the label and annotations that change with each version.
func objects(t *testing.T, rendering string) map[string]any {
	t.Helper()
	rendering = regexp.MustCompile(`(?m)^ *(helm.sh/chart|checksum/\w+): .*$`).ReplaceAllString(rendering, "")
	all := map[string]any{}
	for documents := yaml.NewDecoder(strings.NewReader(rendering)); ; {
		var object any
		err := documents.Decode(&object)
		if errors.Is(err, io.EOF) {
			return all
		}
		require.NoError(t, err)
		all[fmt.Sprint(lookUp(object, "kind"), " ", lookUp(object, "metadata", "name"))] = object
	}
}

// With the same values, an upgrade may add objects and fields. It removes and changes none.
func TestCompatChartRendersWhatTheReleaseRendered(t *testing.T) {
	t.Parallel()
	var found []string
	for name, values := range installations {
		released := objects(t, render(t, program.BaselineSource(t, chart), values))
		require.Contains(t, released, "StatefulSet coordsvc")
		current := render(t, program.Path(t, chart), values)
		found = append(found, missing(name, released, objects(t, current))...)

		renamed := objects(t, changed(t, current, "serviceName: ", "serviceName: x"))
		assert.Contains(t, missing("", released, renamed), "/StatefulSet coordsvc/spec/serviceName",
			"the check detects a change that Kubernetes would refuse")
	}
	breaks.Check(t, found)
}
