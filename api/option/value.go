package option

import (
	"fmt"

	"vcn/api"
)

// Value is the place of an option in a specification and in a change. Each Value is a [Field].
type Value interface {
	// Copy gives a specification the value that another one has.
	Copy(to *api.Spec, from api.Spec)
	// ToChange puts a specification's value into a change, if the option is a field of its own there.
	ToChange(to *api.Change, from api.Spec)
	// FromChange is the reverse of ToChange. It reports whether the change has that field.
	FromChange(to *api.Spec, from api.Change) bool
	// Words returns the value as it is typed: one word, or one for each entry of a list. A zero value has none.
	Words(api.Spec) []string
}

// Field is the Value of one Go type.
type Field[T any] struct {
	// InSpec returns the field. It allocates the structs on the way that are missing.
	InSpec func(*api.Spec) *T
	// InChange is nil for an option that cannot change, or that changes as a part of a struct such as AtEnd.
	InChange func(*api.Change) **T
}

func inSpec[T any](at func(*api.Spec) *T) Field[T] { return Field[T]{InSpec: at} }

func (f Field[T]) inChange(at func(*api.Change) **T) Field[T] {
	f.InChange = at
	return f
}

// Copy implements [Value].
func (f Field[T]) Copy(to *api.Spec, from api.Spec) { *f.InSpec(to) = *f.InSpec(&from) }

// ToChange implements [Value].
func (f Field[T]) ToChange(to *api.Change, from api.Spec) {
	if f.InChange != nil {
		*f.InChange(to) = new(*f.InSpec(&from))
	}
}

// FromChange implements [Value].
func (f Field[T]) FromChange(to *api.Spec, from api.Change) bool {
	if f.InChange == nil || *f.InChange(&from) == nil {
		return false
	}
	*f.InSpec(to) = **f.InChange(&from)
	return true
}

// Words implements [Value].
func (f Field[T]) Words(s api.Spec) (words []string) {
	value := *f.InSpec(&s)
	switch list := any(value).(type) {
	case []string:
		return list
	case []api.ShareMount:
		return api.Spec{Shares: list}.ShareTexts()
	case []api.VolumeMount:
		for _, m := range list {
			words = append(words, m.Text())
		}
		return words
	}
	var zero T
	if text := fmt.Sprint(value); text != fmt.Sprint(zero) {
		return []string{text}
	}
	return nil
}

// FirstGroup returns the group of workers that flags and forms describe. It adds one to a specification that has none.
func FirstGroup(s *api.Spec) *api.WorkerGroup {
	if len(s.Workers) == 0 {
		s.Workers = []api.WorkerGroup{{}}
	}
	return &s.Workers[0]
}

// orNew returns *p, which it allocates first if it is nil.
func orNew[T any](p **T) *T {
	if *p == nil {
		*p = new(T)
	}
	return *p
}
