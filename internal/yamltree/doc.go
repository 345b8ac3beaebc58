// Package yamltree reads a YAML or JSON document into a plain tree that still
// knows how numbers and words were written.
//
//	YAML ──checkText──▶ nodes ──checkExpansion──▶ map[string]any │ []any │ string │ Scalar │ nil
//	JSON ──tokens, counted as they are read─────▶
//
// Numbers are decimal unless they say otherwise. A [Scalar] carries a word both as text
// and as true or false. A key that is written twice is an error. Aliases and merge keys are resolved.
//
// The caller gives a [Limit], which bounds the bytes and the values of the tree. A text that exceeds it is refused
// before any alias is expanded.
//
// Decisions: docs/design/access.md.
package yamltree
