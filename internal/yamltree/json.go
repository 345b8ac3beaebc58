package yamltree

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
)

// Read reads a document in JSON or YAML. Each error is an *Error.
//
// JSON has a reader of its own. The YAML parser costs several times as much, and refuses or alters some
// valid strings, such as an emoji that is written as two escapes.
func Read(text []byte, limit Limit) (any, error) {
	if !json.Valid(text) {
		return ReadYAML(text, limit)
	}
	r := jsonReader{text: text, tokens: jsontext.NewDecoder(bytes.NewBuffer(text), jsontext.AllowDuplicateNames(true)), limit: limit}
	return r.value()
}

// jsonReader makes the tree of a text that is valid JSON.
type jsonReader struct {
	text   []byte
	tokens *jsontext.Decoder
	limit  Limit
	values int // read so far
}

func (r *jsonReader) value() (any, error) {
	r.values++
	if err := r.limit.check(size{values: r.values, depth: r.tokens.StackDepth()}); err != nil {
		return nil, err
	}
	token, err := r.next()
	if err != nil {
		return nil, err
	}
	switch token.Kind() {
	case '{':
		return r.object()
	case '[':
		return r.array()
	case '"':
		return token.String(), nil
	case 'n':
		return nil, nil
	}
	return plain(token.String()), nil
}

func (r *jsonReader) array() (any, error) {
	list := []any{}
	for r.tokens.PeekKind() != ']' {
		v, err := r.value()
		if err != nil {
			return nil, err
		}
		list = append(list, v)
	}
	_, err := r.next()
	return list, err
}

func (r *jsonReader) object() (any, error) {
	fields := map[string]any{}
	for {
		token, err := r.next()
		if err != nil || token.Kind() == '}' {
			return fields, err
		}
		key := token.String()
		if len(key) > keyBytesMax {
			return nil, keyTooLong(r.line())
		}
		if _, twice := fields[key]; twice {
			return nil, duplicateKey(r.line(), key)
		}
		if fields[key], err = r.value(); err != nil {
			return nil, err
		}
	}
}

// next returns the next token. In a text that json.Valid accepts, only a string can be wrong.
func (r *jsonReader) next() (jsontext.Token, error) {
	token, err := r.tokens.ReadToken()
	if err != nil {
		return token, &Error{Line: r.line(), Want: `strings in UTF-8, without half of a surrogate pair such as \ud83d`}
	}
	return token, nil
}

// line returns the line of the last token.
func (r *jsonReader) line() int {
	return 1 + bytes.Count(r.text[:r.tokens.InputOffset()], []byte("\n"))
}
