package auth

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const goodAccount = "service_accounts:\n  - namespace: orders\n    name: worker\n    scope: worker\n" +
	"    groups: [orders]\n    bind_to_pod: true\n"

func TestAccount_AFileMayHaveOnlyAccounts(t *testing.T) {
	t.Parallel()
	path := newFile(t)
	write(t, path, "\ufeff"+strings.ReplaceAll(goodAccount, "\n", "\r\n"))
	f, _ := open(t, path)
	account, known := f.Tokens().Account("orders/worker")
	require.True(t, known)
	assert.Equal(t, Account{Principal{Name: "orders/worker", Scope: Worker, Groups: []string{"orders"}}, true}, account)
}

func TestLoad_ReportsInvalidServiceAccounts(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ old, replacement, want string }{
		{"name: worker", "account: worker", `:3: service account 1: "account" is not a key`},
		{"    name: worker\n", "", "name is missing"},
		{"name: worker", `name: "*"`, `name: "*" is not a name in Kubernetes`},
		{"namespace: orders", "namespace: a/b", `namespace: "a/b" is not a name in Kubernetes`},
		{"scope: worker", "scope: root", `"root" is not a scope`},
		{"[orders]", "[]", "groups must be a list with at least one item"},
		{"true", "", "bind_to_pod must be true or false"},
		{"true", "sometimes", "bind_to_pod must be true or false"},
		{"true\n", "true\n  - {namespace: orders, name: worker, scope: admin}\n", `"orders/worker" is in line 2 too`},
		{goodAccount, "service_accounts: all", "service_accounts must be a list"},
	} {
		path := newFile(t)
		write(t, path, strings.Replace(goodAccount, c.old, c.replacement, 1))
		_, err := Load(path)
		assert.ErrorContains(t, err, c.want)
	}
}

func TestAppend_KeepsAccountsBeforeAndAfterTheTokens(t *testing.T) {
	t.Parallel()
	accounts := "# the pods\n" + goodAccount + goodIdentity
	tokens := list([2]string{})
	for _, file := range []string{accounts, accounts + tokens, tokens + accounts, "tokens:\n" + accounts} {
		path := newFile(t)
		write(t, path, file)
		token := add(t, path, "ann", Admin)
		f, _ := open(t, path)
		assert.True(t, knows(f, token))
		assert.True(t, f.HasAccounts())
		assert.Contains(t, content(t, path), accounts)
	}
}
