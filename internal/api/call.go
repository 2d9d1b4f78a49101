package api

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/labstack/echo/v4"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/api/contract"
	"github.com/coordsvc/coordsvc/internal/model"
)

// call runs before each handler. It applies what the contract says about access, the audit and query parameters.
func (a *API) call(next apigen.StrictHandlerFunc, operation string) apigen.StrictHandlerFunc {
	return func(c echo.Context, request any) (any, error) {
		if err := a.enter(c, operation, request); err != nil {
			return nil, err
		}
		if err, is := c.Get(nearMissKey).(error); is {
			return nil, err
		}
		r := a.audited(c.Request(), operation)
		c.SetRequest(r.WithContext(context.WithValue(r.Context(), answerHeaderKey{}, c.Response().Header())))
		if params := reflect.ValueOf(request).FieldByName("Params"); params.IsValid() {
			if err := a.checkParameters(operation, params); err != nil {
				return nil, err
			}
			if wait := jsonField(params, "wait"); wait.IsValid() && !wait.IsNil() {
				return a.longPoll(c, wait.Elem().String(), func() (any, error) { return next(c, request) })
			}
		}
		answer, err := next(c, request)
		return answer, a.withRemedy(r, operation, "", err)
	}
}

// checkParameters refuses a filter outside its enumeration, which would silently find nothing. It also refuses a limit
// of 0, which would read as the default.
func (a *API) checkParameters(operation string, params reflect.Value) error {
	for _, p := range a.parameters[operation] {
		given := reflect.Indirect(jsonField(params, p.Value.Name))
		schema := p.Value.Schema.Value
		if !given.IsValid() {
			continue
		}
		if p.Value.Name == "limit" && given.IsZero() {
			return model.Invalid("/limit", "is 0; it must be from 1 to 1000")
		}
		if schema.Items != nil {
			schema = schema.Items.Value
		} else {
			given = reflect.ValueOf([]string{given.String()})
		}
		allowed := each(schema.Enum, func(v any) string { return fmt.Sprint(v) })
		for _, v := range given.Seq2() {
			if len(allowed) > 0 && !slices.Contains(allowed, v.String()) {
				return model.Invalid("/"+p.Value.Name, fmt.Sprintf("%q is none of %s", v, strings.Join(allowed, ", ")))
			}
		}
	}
	return nil
}

// parametersOf lists them by the names of the handlers.
func parametersOf(doc *openapi3.T) map[string]openapi3.Parameters {
	all := map[string]openapi3.Parameters{}
	for _, item := range doc.Paths.Map() {
		for _, op := range item.Operations() {
			all[contract.HandlerName(op.OperationID)] = slices.Concat(item.Parameters, op.Parameters)
		}
	}
	return all
}

// jsonField returns the zero Value if a generated struct has no such field.
func jsonField(of reflect.Value, name string) reflect.Value {
	for field, value := range of.Fields() {
		if key, _, _ := strings.Cut(field.Tag.Get("json"), ","); key == name {
			return value
		}
	}
	return reflect.Value{}
}
