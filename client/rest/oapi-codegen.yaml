# Settings of oapi-codegen; `make generate` writes rest.gen.go beside this file.
package: rest
output: rest.gen.go
generate:
  models: true
  client: true
output-options:
  name-normalizer: ToCamelCaseWithInitialisms
  # Pages for people, and the contract itself: nothing that a program calls.
  exclude-operation-ids: [getDocs, getDocsStyle, getOpenAPI, getMetrics]
  # Leave out an optional field that is not set. The default would send null if the field is nullable.
  struct-tags:
    tags:
      - {name: json, template: "{{.FieldName}}{{if .IsOptional}},omitempty{{end}}"}
