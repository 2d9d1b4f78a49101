package tree

// readable returns the tree in a field, or an empty one.
func readable[T any](field any) *T {
	if t, exists := field.(*T); exists {
		return t
	}
	return new(T)
}

// writable returns the tree in a field, and creates it at the first call.
func writable[T any](field *any) *T {
	t, exists := (*field).(*T)
	if !exists {
		t = new(T)
		*field = t
	}
	return t
}
