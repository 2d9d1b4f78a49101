package auth

import (
	"regexp"

	"go.yaml.in/yaml/v4"
)

// Account grants rights to the pods that run as one Kubernetes ServiceAccount. Its Name is NAMESPACE/ACCOUNT.
type Account struct {
	Principal

	// BindToPod lets a pod act only as the instance that has the pod's name, or as a replacement that begins with it.
	BindToPod bool
}

// AccountName is the name of a ServiceAccount's principal.
func AccountName(namespace, account string) string { return namespace + "/" + account }

// Account returns the ServiceAccount entry with the given name.
func (t *Tokens) Account(name string) (Account, bool) {
	a, known := t.byAccount[name]
	return a, known
}

// HasAccounts reports whether the current token file lists any ServiceAccounts.
func (f *File) HasAccounts() bool { return len(f.current.Load().tokens.accounts) > 0 }

var objectName = regexp.MustCompile(`^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$`)

// readAccount reads one entry of the list service_accounts.
func (d *decoder) readAccount(node *yaml.Node) (a Account, key string) {
	var namespace, name string
	fields := map[string]*yaml.Node{}
	for _, p := range d.mapping(node, "must be a mapping with the keys namespace, name and scope") {
		fields[p.key.Value] = p.value
		if d.readCommonField(&a.Principal, p.key, p.value) {
			continue
		}
		switch p.key.Value {
		case "namespace":
			namespace = d.objectName("namespace", p.value)
		case "name":
			name = d.objectName("name", p.value)
		case "bind_to_pod":
			a.BindToPod = d.readBool(p)
		default:
			d.addError(p.key, "%s is not a key of a service account; the keys are namespace, name, scope, groups, "+
				"group_patterns, bind_to_pod and rate_limit", quoted(p.key.Value))
		}
	}
	d.require(node, fields, "namespace", "name", "scope")
	a.Name = AccountName(namespace, name)
	d.validate(a.Principal, fields)
	return a, a.Name
}

func (d *decoder) objectName(key string, node *yaml.Node) string {
	name := d.text(key, node)
	if !d.hasError(node) && !objectName.MatchString(name) {
		d.addError(node, "%s: %s is not a name in Kubernetes; use lower-case letters, digits, - and ., and no pattern",
			key, quoted(name))
	}
	return name
}
