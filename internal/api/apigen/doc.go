// Package apigen has the code that oapi-codegen generates from openapi.yaml: the types of requests and responses, the
// routes, and the server's interface. Run `make generate` after a change of that file, which also documents the types.
package apigen
