// Package cli has the program's commands, a file for each.
//
// A command that calls the service uses clientFlags for its flags, and connection for retries and exit codes. It
// prints a table, or JSON with -o json. The package parse reads durations, sizes and lists. The package settings
// turns flags, variables and a file into the service's options.
package cli
