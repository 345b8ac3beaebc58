// Package reference writes the references of what people write by hand: the
// specification of a reservation, and vcnd.yaml. Its test fails when they are stale.
// It generates the pages of the built-in rolls and of the doctor's findings in the same way.
// It also holds the form of the web interface against vcnctl. It has no code of its own.
//
//	Go types: names, kinds, doc tags or comments ─┐
//	testdata/*.yaml: examples, read and checked ──┴─▶ rows ──▶ docs/reference/specification.md, docs/reference/vcnd.yaml.md
package reference
