package auth

import (
	"fmt"
	"regexp"

	"go.yaml.in/yaml/v3"
)

// Account admits the pods that run as one Kubernetes ServiceAccount. Its Name is NAMESPACE/ACCOUNT.
type Account struct {
	Principal

	// BindToPod lets a pod act only as the instance that has the pod's name.
	BindToPod bool
}

// AccountName is the name of a ServiceAccount's principal.
func AccountName(namespace, account string) string { return namespace + "/" + account }

// Account looks in the version in force.
func (f *File) Account(name string) (Account, bool) {
	a, known := f.current.Load().tokens.byAccount[name]
	return a, known
}

// HasAccounts reports whether the version in force names any.
func (f *File) HasAccounts() bool { return len(f.current.Load().tokens.accounts) > 0 }

var objectName = regexp.MustCompile(`^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$`)

// accounts reads the list service_accounts.
func (d *decoder) accounts(list *yaml.Node) []Account {
	if isNull(list) {
		return nil
	}
	if list.Kind != yaml.SequenceNode {
		d.fault(list, "service_accounts must be a list")
		return nil
	}
	var accounts []Account
	lines := map[string]int{}
	for i, node := range list.Content {
		d.subject = fmt.Sprintf("service account %d: ", i+1)
		a := d.account(node)
		if line, twice := lines[a.Name]; twice {
			d.fault(node, "%s is in line %d too; keep one", quoted(a.Name), line)
		}
		lines[a.Name] = node.Line
		accounts = append(accounts, a)
		d.subject = ""
	}
	return accounts
}

func (d *decoder) account(node *yaml.Node) Account {
	var a Account
	var namespace, name string
	fields := map[string]*yaml.Node{}
	for _, p := range d.mapping(node, "must be a mapping with the keys namespace, name and scope") {
		fields[p.key.Value] = p.value
		if d.right(&a.Principal, p.key, p.value) {
			continue
		}
		switch p.key.Value {
		case "namespace":
			namespace = d.objectName("namespace", p.value)
		case "name":
			name = d.objectName("name", p.value)
		case "bind_to_pod":
			if isNull(p.value) || p.value.Decode(&a.BindToPod) != nil {
				d.fault(p.value, "bind_to_pod must be true or false")
			}
		default:
			d.fault(p.key, "%s is not a key of a service account; the keys are namespace, name, scope, groups, "+
				"group_patterns, bind_to_pod and rate_limit", quoted(p.key.Value))
		}
	}
	for _, key := range []string{"namespace", "name", "scope"} {
		if fields[key] == nil && resolved(node).Kind == yaml.MappingNode {
			d.fault(node, "%s is missing", key)
		}
	}
	a.Name = AccountName(namespace, name)
	d.flaws(a.Principal, fields)
	return a
}

func (d *decoder) objectName(key string, node *yaml.Node) string {
	name := d.text(key, node)
	if !d.faulty(node) && !objectName.MatchString(name) {
		d.fault(node, "%s: %s is not a name in Kubernetes; use lower-case letters, digits, - and ., and no pattern",
			key, quoted(name))
	}
	return name
}
