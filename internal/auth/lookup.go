package auth

import (
	"errors"
	"fmt"
)

// ID returns the id within a token, which is no secret. It returns false for a malformed token.
func ID(token string) (string, bool) { return idOf(token) }

// Lookup returns the principal for a token's id. It does not authenticate: it only shows whether a token that was
// verified earlier is still in the file, and what it may do now.
func (f *File) Lookup(id string) (Principal, bool) {
	e, known := f.current.Load().tokens.byID[id]
	return f.unlessExpired(e.Entry, known)
}

// AuthorizeBrokerUser returns an error unless the RabbitMQ user may act as the instance. The broker has already
// authenticated the user, who gets the rights of the tokens with the same name.
func (f *File) AuthorizeBrokerUser(user, group, instance string) error {
	e, known := f.current.Load().tokens.byName[user]
	p, known := f.unlessExpired(e, known)
	switch {
	case user == "":
		return errors.New("the message has no user-id")
	case !known:
		return fmt.Errorf("the token file has no valid token with the name of the user-id %s", quoted(user))
	case !p.Scope.Allows(Worker):
		return fmt.Errorf("the token %s has the scope %s, not worker", quoted(user), p.Scope)
	case !p.Team().Has(group) || !p.CoversInstance(instance):
		return fmt.Errorf("the token %s is not bound to the instance %s of the group %s", quoted(user), quoted(instance),
			quoted(group))
	}
	return nil
}
