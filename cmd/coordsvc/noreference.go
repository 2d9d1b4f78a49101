//go:build !reference

package main

import "github.com/spf13/cobra"

// buildTimeCommands are none in the program that is published; see reference.go.
func buildTimeCommands() []*cobra.Command { return nil }
