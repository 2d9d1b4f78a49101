package app

import (
	"fmt"
	"path/filepath"
	"regexp"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
)

// podURL is a pod's URL below a headless Service, as the chart and the overlays advertise it.
var podURL = regexp.MustCompile(`^https?://[^./]+\.([^./]+)-replicas\.([^./]+)\.svc\b`)

// installationOnKubernetes returns the default of --installation, or "" elsewhere.
func installationOnKubernetes(o *Options) string {
	parts := podURL.FindStringSubmatch(o.AdvertiseURL)
	if parts == nil {
		return ""
	}
	name := parts[2] + "/" + parts[1]
	// Add the ServiceAccount's UID, because staging and production often use the same names in different Kubernetes
	// clusters.
	if uid := o.Kubernetes.accountUID(); uid != "" {
		return fmt.Sprintf("%s/%.8s", name, uid)
	}
	return name
}

// accountUID returns the UID of the pod's ServiceAccount, or "" if its token is not mounted.
func (o *KubernetesOptions) accountUID() string {
	text, _ := readSecret(filepath.Join(o.AccountDir, "token"))
	token, err := jwt.ParseSigned(text, []jose.SignatureAlgorithm{jose.RS256, jose.ES256, jose.ES384, jose.ES512})
	var claims struct {
		Kubernetes struct {
			Account struct {
				UID string `json:"uid"`
			} `json:"serviceaccount"`
		} `json:"kubernetes.io"`
	}
	if err != nil || token.UnsafeClaimsWithoutVerification(&claims) != nil {
		return ""
	}
	return claims.Kubernetes.Account.UID
}
