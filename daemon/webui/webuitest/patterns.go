package webuitest

import (
	"maps"
	"reflect"
	"slices"

	"vcn/daemon/webui"
)

// Patterns returns the patterns of all pages, forms and streams. A ServeMux does not list them, so they are read
// from the nodes of its tree.
func Patterns(s *webui.Server) []string {
	found := map[string]bool{}
	var visit func(v reflect.Value)
	visit = func(v reflect.Value) {
		switch v.Kind() {
		case reflect.Pointer:
			if !v.IsNil() {
				visit(v.Elem())
			}
		case reflect.Slice:
			for i := range v.Len() {
				visit(v.Index(i))
			}
		case reflect.Map:
			for _, key := range v.MapKeys() {
				visit(v.MapIndex(key))
			}
		case reflect.Struct:
			if v.Type().Name() == "pattern" {
				found[v.FieldByName("str").String()] = true
				return
			}
			for i := range v.NumField() {
				visit(v.Field(i))
			}
		}
	}
	visit(reflect.ValueOf(s.Routes()))
	return slices.Sorted(maps.Keys(found))
}
