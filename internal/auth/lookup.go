package auth

// ID returns the id within a token, which is no secret; false for what is no token.
func ID(token string) (string, bool) { return idOf(token) }

// Lookup returns the principal whose token has an id. It proves nothing: it tells whether a token that was verified
// before still stands in the file, and what it may do now.
func (f *File) Lookup(id string) (Principal, bool) {
	e, known := f.current.Load().tokens.byID[id]
	return f.inForce(e.Entry, known)
}

// Named returns the principal of that name, if one of its tokens is in force. It proves nothing either.
func (f *File) Named(name string) (Principal, bool) {
	e, known := f.current.Load().tokens.byName[name]
	return f.inForce(e, known)
}
