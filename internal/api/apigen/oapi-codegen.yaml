# Settings of oapi-codegen; `make generate` writes apigen.gen.go beside this file.
package: apigen
output: apigen.gen.go
generate:
  models: true
  echo-server: true
  strict-server: true
output-options:
  name-normalizer: ToCamelCaseWithInitialisms
  overlay: {path: overlay.yaml}
  # Keep the types of errors, which no response refers to after the overlay.
  skip-prune: true
  # Leave out an optional field that is not set. The default would send null if the field is nullable.
  struct-tags:
    tags:
      - {name: json, template: "{{.FieldName}}{{if .IsOptional}},omitempty{{end}}"}
