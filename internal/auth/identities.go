package auth

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

// Identity grants rights to the callers whose OpenID Connect token has certain claims. Its Name describes those claims.
type Identity struct {
	Principal

	// Issuer has no slash at its end. It is "" for --oidc-issuer, and Audience is then "" for --oidc-client-id.
	Issuer, Audience string
	// Claims maps each required claim to patterns, of which one must match.
	Claims map[string][]string
	// TrustsEmail is true if the claim email counts although the token does not say that it is verified.
	TrustsEmail bool
	// Key is a hash that identifies the entry. It covers the issuer, the audience and the claims, but not the rights.
	Key string
}

// Identities returns the file's OpenID Connect entries, in order. The caller must not modify them.
func (t *Tokens) Identities() []Identity { return t.identities }

// Conditions describes for people which claims a token must have.
func (id *Identity) Conditions() (all []string) {
	for _, claim := range slices.Sorted(maps.Keys(id.Claims)) {
		all = append(all, claim+"="+strings.Join(id.Claims[claim], "|"))
	}
	if id.Issuer != "" {
		all = append(all, "iss="+id.Issuer)
	}
	if id.Audience != "" {
		all = append(all, "aud="+id.Audience)
	}
	return all
}

// CheckIssuerURL rejects an issuer's URL that does not use TLS, unless it is on this machine, because its keys could be
// forged in transit.
func CheckIssuerURL(text string) error {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.User != nil {
		return errors.New("is not a URL such as https://login.example.com")
	}
	ip, _ := netip.ParseAddr(u.Hostname())
	local := ip.IsLoopback() || u.Hostname() == "localhost"
	if u.Scheme != "https" && (u.Scheme != "http" || !local) {
		return errors.New("must begin with https://, unless it is on this machine")
	}
	return nil
}

// IssuerName normalises an issuer's URL. It also accepts the URL of the discovery document, which people often paste.
func IssuerName(text string) string {
	return strings.TrimRight(strings.TrimSuffix(text, "/.well-known/openid-configuration"), "/")
}

// readIdentity reads one entry of the list identities.
func (d *decoder) readIdentity(node *yaml.Node) (id Identity, key string) {
	fields := map[string]*yaml.Node{}
	for _, p := range d.mapping(node, "must be a mapping with the keys claims and scope") {
		fields[p.key.Value] = p.value
		if d.readCommonField(&id.Principal, p.key, p.value) {
			continue
		}
		switch p.key.Value {
		case "issuer":
			id.Issuer = IssuerName(d.text("issuer", p.value))
			if err := CheckIssuerURL(id.Issuer); err != nil {
				d.addError(p.value, "issuer %v", err)
			}
		case "audience":
			id.Audience = d.text("audience", p.value)
		case "trust_email":
			id.TrustsEmail = d.readBool(p)
		case "claims":
			id.Claims = d.claims(p.value)
		default:
			d.addError(p.key, "%s is not a key of an identity; the keys are issuer, audience, claims, trust_email, "+
				"scope, groups, group_patterns and rate_limit", quoted(p.key.Value))
		}
	}
	d.require(node, fields, "claims", "scope")
	if id.Issuer != "" && id.Audience == "" {
		d.addError(node, "audience is missing; without it, the issuer's tokens for other services would pass")
	}
	if owners := ownerClaims(id.Issuer); owners != nil && !id.restrictsOneOf(owners) {
		d.addError(node, "anyone can get a token of this issuer, so name your own with one of the claims %s",
			strings.Join(owners, ", "))
	}
	d.validate(id.Principal, fields)
	conditions := strings.Join(id.Conditions(), " ")
	id.Name = strings.ToValidUTF8(conditions[:min(len(conditions), maxTextBytes)], "")
	id.Key = Fingerprint(fmt.Appendf(nil, "%q %q %q", id.Issuer, id.Audience, id.Claims))[:12]
	return id, conditions + " as " + string(id.Scope)
}

// ownerClaims returns the claims that say whose job a token is for, if anyone can run a job at the issuer.
func ownerClaims(issuer string) []string {
	switch issuer {
	case "https://token.actions.githubusercontent.com":
		return strings.Fields("repository repository_id repository_owner repository_owner_id enterprise enterprise_id " +
			"sub workflow_ref job_workflow_ref actor actor_id")
	case "https://gitlab.com":
		return strings.Fields("project_path project_id namespace_path namespace_id job_project_path job_project_id " +
			"job_namespace_path job_namespace_id sub ci_config_ref_uri user_id user_login groups groups_direct email")
	}
	return nil
}

// restrictsOneOf reports whether the entry requires one of the claims to have some value, and not just any.
func (id *Identity) restrictsOneOf(claims []string) bool {
	matchesAll := func(pattern string) bool { return strings.Trim(strings.TrimPrefix(pattern, "repo:"), "*/") == "" }
	return slices.ContainsFunc(claims, func(claim string) bool {
		return id.Claims[claim] != nil && !slices.ContainsFunc(id.Claims[claim], matchesAll)
	})
}

func (d *decoder) claims(node *yaml.Node) map[string][]string {
	const right = "claims must name a claim and its value, such as {groups: shop-team}"
	claims := map[string][]string{}
	for _, p := range d.mapping(node, right) {
		if p.value.Kind == yaml.SequenceNode {
			claims[p.key.Value] = d.texts(p.key.Value, p.value)
		} else {
			claims[p.key.Value] = []string{d.text(p.key.Value, p.value)}
		}
	}
	if len(claims) == 0 && !d.hasError(node) {
		d.addError(node, right)
	}
	return claims
}
