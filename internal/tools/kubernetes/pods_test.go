package kubernetes

import (
	"slices"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"
	securityapi "k8s.io/pod-security-admission/api"
	security "k8s.io/pod-security-admission/policy"
)

// Every file that a container is told of is in a volume, and every volume is used.
func TestFilesAreMounted(t *testing.T) {
	check := func(t *testing.T, w *workload) {
		t.Helper()
		used := map[string]bool{}
		for _, c := range w.containers() {
			for _, m := range c.VolumeMounts {
				used[m.Name] = true
				if m.SubPath != "" {
					t.Errorf("%s mounts %s by subPath, and hears of no change", c.Name, m.MountPath)
				}
			}
			text := slices.Concat(c.Command, c.Args)
			for _, e := range c.Env {
				text = append(text, e.Value)
			}
			for _, word := range strings.FieldsFunc(strings.Join(text, " "),
				func(r rune) bool { return strings.ContainsRune(" \n\"()=,", r) }) {
				if strings.HasPrefix(word, "/etc/coordsvc/") && !mounted(w.template.Spec, &c, word) {
					t.Errorf("%s reads %s, which no volume has", c.Name, word)
				}
			}
		}
		for _, v := range w.template.Spec.Volumes {
			if !used[v.Name] {
				t.Errorf("nobody mounts the volume %s", v.Name)
			}
		}
	}
	each(t, func(t *testing.T, o objects) {
		for _, w := range o.workloads() {
			check(t, &w)
		}
	})
	for _, o := range examples(t) {
		for _, w := range o.workloads() {
			check(t, &w)
		}
	}
}

// mounted tells whether a file is in a Secret or a projected volume that the container mounts.
func mounted(pod core.PodSpec, c *core.Container, file string) bool {
	for _, m := range c.VolumeMounts {
		for _, v := range pod.Volumes {
			if v.Name == m.Name && m.ReadOnly && slices.Contains(files(&v), strings.TrimPrefix(file, m.MountPath+"/")) {
				return true
			}
		}
	}
	return false
}

func files(v *core.Volume) (paths []string) {
	switch {
	case v.Secret != nil:
		for _, item := range v.Secret.Items {
			paths = append(paths, item.Path)
		}
	case v.Projected != nil:
		for _, source := range v.Projected.Sources {
			paths = append(paths, source.ServiceAccountToken.Path)
		}
	}
	return paths
}

func TestNobodyIsPrivileged(t *testing.T) {
	check := func(t *testing.T, w *workload) {
		t.Helper()
		pod := w.template.Spec
		if s := pod.SecurityContext; s == nil || !*s.RunAsNonRoot || *s.RunAsUser != 65532 || *s.RunAsGroup != 65532 ||
			*s.FSGroup != 65532 ||
			s.SeccompProfile.Type != core.SeccompProfileTypeRuntimeDefault {
			t.Errorf("%s: the pod runs as %+v", w.name, pod.SecurityContext)
		}
		callsAPIServer := w.name == "coordsvc" // only the replicas do
		if *pod.AutomountServiceAccountToken != callsAPIServer || *pod.EnableServiceLinks || pod.HostNetwork ||
			pod.HostPID || pod.HostIPC {
			t.Errorf("%s: the pod gets more than it needs", w.name)
		}
		for _, c := range w.containers() {
			s := c.SecurityContext
			if s == nil || *s.AllowPrivilegeEscalation || !*s.ReadOnlyRootFilesystem || s.Privileged != nil ||
				len(s.Capabilities.Add) > 0 ||
				!slices.Equal(s.Capabilities.Drop, []core.Capability{"ALL"}) {
				t.Errorf("%s: %s runs with %+v", w.name, c.Name, s)
			}
			if c.Resources.Requests.Cpu().IsZero() || c.Resources.Requests.Memory().IsZero() ||
				c.Resources.Limits.Memory().IsZero() {
				t.Errorf("%s: %s has the resources %+v", w.name, c.Name, c.Resources)
			}
		}
	}
	each(t, func(t *testing.T, o objects) {
		for _, w := range o.workloads() {
			check(t, &w)
		}
	})
	for _, o := range examples(t) {
		for _, w := range o.workloads() {
			check(t, &w)
		}
	}
}

// The API server's own judgement, by the newest version of the standard.
func TestPodsFitTheRestrictedStandard(t *testing.T) {
	standard, err := security.NewEvaluator(security.DefaultChecks(), nil)
	if err != nil {
		t.Fatal(err)
	}
	level := securityapi.LevelVersion{Level: securityapi.LevelRestricted, Version: securityapi.LatestVersion()}
	check := func(t *testing.T, o *objects) {
		t.Helper()
		for _, w := range o.workloads() {
			for _, result := range standard.EvaluatePod(level, &w.template.ObjectMeta, &w.template.Spec) {
				if !result.Allowed {
					t.Errorf("%s: %s (%s)", w.name, result.ForbiddenReason, result.ForbiddenDetail)
				}
			}
		}
	}
	each(t, func(t *testing.T, o objects) { check(t, &o) })
	for _, o := range examples(t) {
		check(t, &o)
	}
}

func TestAReplicaHasTheTimeToStop(t *testing.T) {
	each(t, func(t *testing.T, o objects) {
		set, c := one(t, &o)
		sleep := c.Lifecycle.PreStop.Sleep.Seconds
		if grace := *set.Spec.Template.Spec.TerminationGracePeriodSeconds; grace <= sleep+stopping {
			t.Errorf("%d s of grace for %d s of preStop and %d s of stopping", grace, sleep, stopping)
		}
	})
}
