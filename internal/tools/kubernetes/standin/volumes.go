package standin

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	authentication "k8s.io/api/authentication/v1"
	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// provision creates a PersistentVolume for a claim. The control plane then binds the two.
func (n *Nodes) provision(ctx context.Context, claim *core.PersistentVolumeClaim) {
	_, err := n.API.CoreV1().PersistentVolumes().Create(ctx, &core.PersistentVolume{
		ObjectMeta: meta.ObjectMeta{Name: string(claim.UID)},
		Spec: core.PersistentVolumeSpec{
			AccessModes: claim.Spec.AccessModes, Capacity: claim.Spec.Resources.Requests,
			ClaimRef:               &core.ObjectReference{Namespace: claim.Namespace, Name: claim.Name, UID: claim.UID},
			PersistentVolumeSource: core.PersistentVolumeSource{HostPath: &core.HostPathVolumeSource{Path: "/unused"}},
		},
	}, meta.CreateOptions{})
	n.check(ctx, err)
}

// volumeDir returns the directory of a pod's volume. That of a PersistentVolumeClaim outlives the pod.
func (p *pod) volumeDir(name string) string {
	for _, v := range p.Spec.Volumes {
		if v.Name == name && v.PersistentVolumeClaim != nil {
			return filepath.Join(p.nodes.dir, p.Namespace+"."+v.PersistentVolumeClaim.ClaimName)
		}
	}
	return filepath.Join(p.dir, name)
}

func (p *pod) mountVolumes(ctx context.Context) error {
	for _, v := range p.Spec.Volumes {
		dir := p.volumeDir(v.Name)
		err := os.MkdirAll(dir, 0o750)
		switch {
		case err != nil:
		case v.Secret != nil:
			err = p.writeSecret(ctx, dir, v.Secret)
		case v.ConfigMap != nil:
			err = p.writeConfigMap(ctx, dir, v.ConfigMap.Name)
		case v.DownwardAPI != nil:
			for _, item := range v.DownwardAPI.Items {
				err = errors.Join(err, write(dir, item.Path, []byte(p.field(item.FieldRef.FieldPath))))
			}
		case v.Projected != nil:
			err = p.writeProjected(ctx, dir, v.Projected.Sources)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func write(dir, name string, content []byte) error {
	return os.WriteFile(filepath.Join(dir, name), content, 0o600)
}

func (p *pod) writeSecret(ctx context.Context, dir string, source *core.SecretVolumeSource) error {
	secret, err := p.nodes.API.CoreV1().Secrets(p.Namespace).Get(ctx, source.SecretName, meta.GetOptions{})
	if err != nil {
		return err
	}
	for key, value := range secret.Data {
		if len(source.Items) == 0 {
			err = errors.Join(err, write(dir, key, value))
		}
	}
	for _, item := range source.Items {
		err = errors.Join(err, write(dir, item.Path, secret.Data[item.Key]))
	}
	return err
}

func (p *pod) writeConfigMap(ctx context.Context, dir, name string) error {
	config, err := p.nodes.API.CoreV1().ConfigMaps(p.Namespace).Get(ctx, name, meta.GetOptions{})
	if err != nil {
		return err
	}
	for key, value := range config.Data {
		err = errors.Join(err, write(dir, key, []byte(value)))
	}
	return err
}

func (p *pod) writeProjected(ctx context.Context, dir string, sources []core.VolumeProjection) (err error) {
	for _, source := range sources {
		switch {
		case source.ConfigMap != nil:
			err = errors.Join(err, p.writeConfigMap(ctx, dir, source.ConfigMap.Name))
		case source.ServiceAccountToken != nil:
			err = errors.Join(err, p.writeToken(ctx, dir, source.ServiceAccountToken))
		}
	}
	return err
}

func (p *pod) writeToken(ctx context.Context, dir string, source *core.ServiceAccountTokenProjection) error {
	request := &authentication.TokenRequest{Spec: authentication.TokenRequestSpec{
		ExpirationSeconds: source.ExpirationSeconds,
		BoundObjectRef: &authentication.BoundObjectReference{
			Kind: "Pod", APIVersion: "v1", Name: p.Name, UID: p.UID,
		},
	}}
	if source.Audience != "" {
		request.Spec.Audiences = []string{source.Audience}
	}
	accounts := p.nodes.API.CoreV1().ServiceAccounts(p.Namespace)
	issued, err := accounts.CreateToken(ctx, p.Spec.ServiceAccountName, request, meta.CreateOptions{})
	if err != nil {
		return err
	}
	return write(dir, source.Path, []byte(issued.Status.Token))
}
