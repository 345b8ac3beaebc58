package yamltree

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"testing"

	"vcn/test/allocs"
)

// fuzzLimit is small, so that short inputs reach it.
const fuzzLimit = Limit(2 << 10)

// count returns the values of a tree, and the bytes of its keys and texts.
func count(v any) (values, bytes int) {
	add := func(entry any) {
		n, size := count(entry)
		values, bytes = values+n, bytes+size
	}
	switch v := v.(type) {
	case string:
		bytes = len(v)
	case []any:
		for _, entry := range v {
			add(entry)
		}
	case map[string]any:
		for key, entry := range v {
			bytes += len(key)
			add(entry)
		}
	}
	return values + 1, bytes
}

// readWithinBounds reads a text, and fails if that is expensive or gives a tree beyond the limit.
func readWithinBounds(t *testing.T, text string) (tree any, err error) {
	cost := allocs.Bytes(func() { tree, err = Read([]byte(text), fuzzLimit) })
	if most := 4<<20 + 256*len(text); cost > most {
		t.Errorf("%q allocates %d bytes, want at most %d", text, cost, most)
	}
	if _, isOurs := errors.AsType[*Error](err); err != nil && !isOurs {
		t.Errorf("%q gives the error %#v", text, err)
	}
	if values, bytes := count(tree); err == nil && (values > 128 || bytes > 2048) {
		t.Errorf("%q gives %d values with %d bytes", text, values, bytes)
	}
	return tree, err
}

func FuzzYAML(f *testing.F) {
	for _, seed := range []string{
		"a: &a [1]\nb: *a", "{<<: {a: 1}, b: 2}", "- |\n a\n# c\n- b", "? a\n: b", "!!int x: !!binary y", "a:\n  # c\n\n# d\nb: 1",
		"[&a xxxxxxxxxxxxxxxx, &b [*a, *a, *a, *a], &c [*b, *b, *b, *b], [*c, *c, *c]]", "a: [1,\nb: \"x",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if len(text) > int(fuzzLimit) {
			return
		}
		tree, err := readWithinBounds(t, text)
		if _, unwritable := json.Marshal(tree); err == nil && unwritable != nil {
			t.Errorf("%q gives what JSON cannot say: %v", text, unwritable)
		}
	})
}

// FuzzJSON compares the structure and the texts with those that encoding/json reads.
func FuzzJSON(f *testing.F) {
	for _, seed := range []string{`{"a": [1, "b", true, null, {}]}`, `["\ud83d\ude00", "\u0000", "\/"]`, `[-0, 1e400, 1.50]`, `{"a":1,"a":2}`, `{"<<": {"a": 1}}`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var want any
		if len(text) > int(fuzzLimit) || !json.Valid([]byte(text)) {
			return
		}
		tree, err := readWithinBounds(t, text)
		if err == nil && json.Unmarshal([]byte(text), &want) == nil && !sameTree(tree, want) {
			t.Errorf("%q gives %#v, want %#v", text, tree, want)
		}
	})
}

// sameTree reports whether a tree has the values that encoding/json has decoded.
func sameTree(got, want any) bool {
	switch got := got.(type) {
	case Scalar:
		var value any
		text, err := json.Marshal(got)
		return err == nil && json.Unmarshal(text, &value) == nil && value == want
	case []any:
		list, ok := want.([]any)
		return ok && slices.EqualFunc(got, list, sameTree)
	case map[string]any:
		fields, ok := want.(map[string]any)
		return ok && maps.EqualFunc(got, fields, sameTree)
	}
	return got == want
}
