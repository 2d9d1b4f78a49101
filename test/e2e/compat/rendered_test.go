//go:build compat

package compat

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"github.com/coordsvc/coordsvc/test/program"
)

var recordRelease = flag.Bool("record-release", false, "render the released chart into testdata/released")

// installations are values for each store, and for the optional objects.
// None creates a token, which the release chose at random.
var installations = map[string]string{
	"embedded":   "store=embedded,replicas=1",
	"kubernetes": "store=kubernetes,serviceMonitor.enabled=true,ingress.enabled=true,ingress.hosts[0].host=example.com",
	"postgres":   "store=postgres,postgres.existingSecret=database,tls.existingSecret=tls,tls.serverName=coordsvc.example.com",
	"consul":     "store=consul,consul.tokenSecret=consul",
}

const urlInstallation = "store=url,storeURL.existingSecret=store,networkPolicy.restrictEgress=true"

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
	program.EachSince(t, program.Third, func(t *testing.T, release program.Release) {
		for name, values := range installations {
			t.Run(name, func(t *testing.T) { checkRendering(t, release, name, values) })
		}
		if release.AtLeast(program.Fourth) {
			t.Run("url", func(t *testing.T) { checkRendering(t, release, "url", urlInstallation) })
		}
	})
}

func checkRendering(t *testing.T, release program.Release, name, values string) {
	t.Helper()
	file := release.Recorded(t, "chart-"+name+".yaml")
	if *recordRelease {
		require.NoError(t, os.WriteFile(file, []byte(render(t, release.Source(t, chart), values)), 0o600))
	}
	released, current := objects(t, read(t, file)), render(t, program.Path(t, chart), values)
	require.Contains(t, released, "StatefulSet coordsvc")
	var corrected []string
	if release == program.Third { // its default egress rules were wrong, and one value brings them back
		const policy = "/NetworkPolicy coordsvc/spec/"
		corrected = []string{policy + "egress", policy + "policyTypes"}
		for _, set := range []string{"restrictEgress=true", "extraEgress[0].ports[0].port=4318"} {
			restricted := render(t, program.Path(t, chart), values+",networkPolicy."+set)
			assert.Empty(t, missing("", released, objects(t, restricted)), set)
		}
	}
	assert.Equal(t, corrected, slices.Compact(slices.Sorted(slices.Values(missing("", released, objects(t, current))))))
	renamed := objects(t, changed(t, current, "serviceName: ", "serviceName: x"))
	assert.Contains(t, missing("", released, renamed), "/StatefulSet coordsvc/spec/serviceName",
		"the check detects a change that Kubernetes would refuse")
}
