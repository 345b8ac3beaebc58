package httpapi

import (
	jsonv1 "encoding/json"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"io"
	"iter"
	"reflect"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"vcn/api"
)

// answerOptions give the text that encoding/json gives.
var answerOptions = json.JoinOptions(jsonv1.DefaultOptionsV1(), jsontext.EscapeForHTML(false))

// answerFormat writes the JSON of every answer piece by piece. encoding/json would hold all of it in memory.
var answerFormat = huma.Format{Marshal: writeJSON, Unmarshal: huma.DefaultJSONFormat.Unmarshal}

func writeJSON(w io.Writer, v any) error {
	err := json.MarshalEncode(jsontext.NewEncoder(w, answerOptions), v)
	if errors.Is(err, errNotRead) { // huma would panic, and nobody is left to tell
		return nil
	}
	return err
}

// listOf is the answer of a route that lists something.
type listOf[T any] struct {
	Indexed
	Body listBody[T]
}

// listBody is an api.List whose items are made while it is written.
type listBody[T any] struct {
	Items items[T] `json:"items"`
	Total int      `json:"total,omitempty"`
}

// Schema describes the body as the api.List that clients read.
func (listBody[T]) Schema(r huma.Registry) *huma.Schema {
	return r.Schema(reflect.TypeFor[api.List[T]](), true, "")
}

type items[T any] iter.Seq[T]

// MarshalJSONTo writes the items as an array, and holds one of them at a time.
func (all items[T]) MarshalJSONTo(to *jsontext.Encoder) error {
	if err := to.WriteToken(jsontext.BeginArray); err != nil {
		return err
	}
	for item := range all {
		if err := json.MarshalEncode(to, &item); err != nil {
			return err
		}
	}
	return to.WriteToken(jsontext.EndArray)
}

// listAt answers with a list that is in memory already.
func listAt[T any](index uint64, list []T) *listOf[T] {
	return &listOf[T]{at(index), listBody[T]{Items: items[T](slices.Values(list))}}
}

// listShown answers with a list that grows with the state. It calls show for each row only when the row's turn has
// come, after the handler has returned. So rows and show must read one View.
func listShown[R, T any](index uint64, rows iter.Seq[*R], show func(R) T) *listOf[T] {
	return &listOf[T]{at(index), listBody[T]{Items: func(yield func(T) bool) {
		for row := range rows {
			if !yield(show(*row)) {
				return
			}
		}
	}}}
}
