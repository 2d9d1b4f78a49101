// Command coordsvc runs the coordination service, and calls one from scripts.
//
// It passes its arguments, environment and signals to internal/cli, which has the commands. With the build tag
// reference, it also writes the reference pages.
package main
