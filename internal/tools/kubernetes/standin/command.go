package standin

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
)

var (
	reference = regexp.MustCompile(`\$\$|\$\(\w+\)`)
	service   = regexp.MustCompile(`://[\w-]+\.[\w-]+\.svc\b`)
	wildcard  = regexp.MustCompile(`(^|=)(0\.0\.0\.0)?:(\d+)$`)
)

// command returns a container's arguments and variables, rewritten for this machine.
func (p *pod) command(ctx context.Context, c *core.Container) (args, env []string, err error) {
	image, found := p.nodes.Images[c.Image]
	if !found {
		return nil, nil, fmt.Errorf("there is no image %s", c.Image)
	}
	variables, err := p.variables(ctx, c, image)
	if err != nil {
		return nil, nil, err
	}
	paths := maps.Clone(image.Paths)
	for _, m := range c.VolumeMounts {
		paths[m.MountPath] = p.volumeDir(m.Name)
	}
	entrypoint := c.Command
	if entrypoint == nil {
		entrypoint = image.Entrypoint
	}
	for _, arg := range slices.Concat(entrypoint, c.Args) {
		args = append(args, p.rewrite(expand(arg, variables), paths))
	}
	for name, value := range variables {
		env = append(env, name+"="+p.rewrite(value, paths))
	}
	return args, env, nil
}

func (p *pod) rewrite(text string, paths map[string]string) string {
	text = wildcard.ReplaceAllString(text, "${1}"+p.ip+":$3")
	text = service.ReplaceAllStringFunc(text, func(host string) string {
		return "://" + p.nodes.address(strings.TrimPrefix(host, "://"))
	})
	start := strings.Index(text, "=/") + 1 // after a flag's name, or 0
	// If one mount path contains another, try the inner one first.
	for _, path := range slices.Backward(slices.Sorted(maps.Keys(paths))) {
		if strings.HasPrefix(text[start:]+"/", path+"/") {
			return text[:start] + paths[path] + text[start+len(path):]
		}
	}
	return text
}

// expand replaces each $(NAME) by its variable. Like the kubelet, it leaves an unknown one as it is, and reads $$ as
// one dollar sign.
func expand(text string, variables map[string]string) string {
	return reference.ReplaceAllStringFunc(text, func(name string) string {
		if name == "$$" {
			return "$"
		}
		if value, known := variables[strings.Trim(name, "$()")]; known {
			return value
		}
		return name
	})
}

func (p *pod) variables(ctx context.Context, c *core.Container, image Image) (map[string]string, error) {
	all := map[string]string{
		"PATH": "/usr/bin:/bin", "KUBERNETES_SERVICE_HOST": p.nodes.Server.Hostname(),
		"KUBERNETES_SERVICE_PORT": p.nodes.Server.Port(),
	}
	maps.Copy(all, image.Env)
	for _, from := range c.EnvFrom {
		config, err := p.nodes.API.CoreV1().ConfigMaps(p.Namespace).Get(ctx, from.ConfigMapRef.Name, meta.GetOptions{})
		if err != nil {
			return nil, err
		}
		maps.Copy(all, config.Data)
	}
	for _, e := range c.Env {
		switch from := cmp.Or(e.ValueFrom, &core.EnvVarSource{}); {
		case from.FieldRef != nil:
			all[e.Name] = p.field(from.FieldRef.FieldPath)
		case from.SecretKeyRef != nil:
			ref := from.SecretKeyRef
			secret, err := p.nodes.API.CoreV1().Secrets(p.Namespace).Get(ctx, ref.Name, meta.GetOptions{})
			if errors.IsNotFound(err) && ref.Optional != nil && *ref.Optional {
				continue
			}
			if err != nil {
				return nil, err
			}
			all[e.Name] = string(secret.Data[ref.Key])
		default:
			all[e.Name] = expand(e.Value, all)
		}
	}
	return all, nil
}

// field returns the value of a downward API field, such as metadata.name.
func (p *pod) field(path string) string {
	if key, isAnnotation := strings.CutPrefix(path, "metadata.annotations['"); isAnnotation {
		return p.Annotations[strings.TrimSuffix(key, "']")]
	}
	if key, isLabel := strings.CutPrefix(path, "metadata.labels['"); isLabel {
		return p.Labels[strings.TrimSuffix(key, "']")]
	}
	return map[string]string{
		"metadata.name": p.Name, "metadata.namespace": p.Namespace, "status.podIP": p.ip, "status.hostIP": p.ip,
	}[path]
}
