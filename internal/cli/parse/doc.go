// Package parse reads durations, sizes and lists as operators type them. Flags, variables and files all use it, so one
// spelling works everywhere.
package parse
