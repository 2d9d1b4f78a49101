package app

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"path/filepath"
	"strings"
	"time"

	"github.com/cenkalti/backoff/v7"

	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/transport/kube"
)

const (
	adminTokenKey = "token"
	// adminTokenTimeout is longer than a service mesh's proxy needs to start, and shorter than the chart's startup
	// probe allows.
	adminTokenTimeout = 40 * time.Second
)

// adminToken returns the token of --kubernetes-admin-secret, or "" without that setting.
func adminToken(ctx context.Context, o *Options, log *slog.Logger) (string, error) {
	if o.Kubernetes.AdminSecret == "" {
		return "", nil
	}
	// Once the Secret's volume has the token, a replica can restart while the API server is down.
	if token, err := readSecret(filepath.Join(filepath.Dir(o.AuthFile), adminTokenKey)); err == nil {
		return token, nil
	}
	api, err := o.Kubernetes.open()
	if err != nil {
		return "", err
	}
	defer api.Close() //nolint:errcheck // it cannot fail
	store := func() (string, error) { return storeAdminToken(ctx, api, o.Kubernetes.AdminSecret) }
	token, err := backoff.Retry(ctx, store,
		backoff.WithMaxElapsedTime(adminTokenTimeout), backoff.WithBackOff(backoff.NewConstantBackOff(time.Second)),
		backoff.WithNotify(func(err error, _ time.Duration) {
			log.Info("waiting for the admin's token", "reason", err)
		}))
	if ended := backoff.AsRetryError(err); ended != nil {
		return "", cmp.Or(context.Cause(ctx), ended.LastErr)
	}
	return token, nil
}

// storeAdminToken writes a new admin token into the Secret, unless it has one. If replicas start together, one wins and
// the others get a conflict.
func storeAdminToken(ctx context.Context, api *kube.Client, secretName string) (string, error) {
	namespace, name, _ := strings.Cut(secretName, "/")
	path := "/api/v1/namespaces/" + namespace + "/secrets/" + name
	secret := struct {
		Metadata map[string]any    `json:"metadata"`
		Data     map[string][]byte `json:"data"`
	}{Data: map[string][]byte{}}
	if err := api.Do(ctx, http.MethodGet, path, nil, &secret); err != nil {
		return "", fmt.Errorf("read the Secret: %w", err)
	}
	if len(secret.Data[adminTokenKey]) == 0 {
		secret.Data[adminTokenKey] = []byte(auth.NewToken())
		if err := api.Do(ctx, http.MethodPut, path, secret, &secret); err != nil {
			return "", fmt.Errorf("add a token to the Secret: %w", err)
		}
	}
	return strings.TrimSpace(string(secret.Data[adminTokenKey])), nil
}
