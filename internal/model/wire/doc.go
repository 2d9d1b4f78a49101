// Package wire decodes the JSON that arrives over HTTP and RabbitMQ. It adds the contract's rules to the library: a
// depth limit, 3.0 as an integer, Python's timestamps, the quirks of other languages' JSON encoders, and errors that
// name each wrong field.
//
// It checks form and type. model.Limits checks ranges.
package wire
