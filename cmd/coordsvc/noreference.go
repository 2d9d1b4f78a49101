//go:build !reference

package main

import "github.com/spf13/cobra"

// buildTimeCommands returns no commands in the published program. See reference.go for the other build.
func buildTimeCommands() []*cobra.Command { return nil }
