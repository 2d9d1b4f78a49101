// Package settings turns flags, environment variables and a YAML file into the service's options.
//
// Each setting is one entry in settings.go. Its flag, variable, key, help and reference come from that entry. A flag
// overrides a variable, which overrides the file.
package settings
