package issuers

import (
	"fmt"
	"slices"

	"github.com/coordsvc/coordsvc/internal/auth"
)

// authenticateAccount returns the principal of a Kubernetes token, from the file's service_accounts.
func (s *Source) authenticateAccount(file *auth.Tokens, t *token) (auth.Principal, error) {
	name := auth.AccountName(t.claims.text("kubernetes.io.namespace"),
		t.claims.text("kubernetes.io.serviceaccount.name"))
	pod := t.claims.text("kubernetes.io.pod.name")
	account, known := file.Account(name)
	switch {
	case !slices.Contains(t.Audience, s.opts.Audience):
		return auth.Principal{}, fmt.Errorf("a token of %s has the audience %q; project one with the audience %q", name,
			t.Audience, s.opts.Audience)
	case !known:
		return auth.Principal{}, fmt.Errorf("%s is not among the token file's service_accounts", name)
	case account.BindToPod && pod == "":
		return auth.Principal{}, fmt.Errorf("%s has bind_to_pod, and this token names no pod", name)
	case account.BindToPod:
		account.Instances = []string{pod, pod + "-????????"} // a replacement adds eight random characters to its id
	}
	return account.Principal, nil
}
