// Package ranges expands numbered names such as invoices-{0..15}. The service, the Go client and the agent share it,
// so that all three read a list alike. As in bash, {00..15} pads with zeros.
package ranges
