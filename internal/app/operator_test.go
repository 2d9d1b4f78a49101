package app

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/auth"
)

func TestOperator_NamesOperatorsAndAdminsOnly(t *testing.T) {
	t.Parallel()
	assert.Empty(t, operator(t.Context()))
	for scope, want := range map[auth.Scope]string{auth.Worker: "", auth.Operator: "ann", auth.Admin: "ann"} {
		assert.Equal(t, want, operator(auth.With(t.Context(), auth.Principal{Name: "ann", Scope: scope})), scope)
	}
}
