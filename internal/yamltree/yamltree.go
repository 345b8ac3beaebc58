package yamltree

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"vcn/internal/lazyregexp"
)

// aliasedMax is how many values may be reached through aliases.
const aliasedMax = 200_000

// Scalar is a value without quotes that is more than text: a number, or a word
// for true or false.
type Scalar struct {
	Text  string // as it was written
	Value any    // json.Number, or bool
}

// MarshalJSON writes the value.
func (s Scalar) MarshalJSON() ([]byte, error) { return json.Marshal(s.Value) }

// IsOldWord is true of words that only YAML 1.1 takes for true or false.
func (s Scalar) IsOldWord() bool {
	_, is := oldWords[s.Text]
	return is
}

// oldWords are true and false in YAML 1.1, and text in 1.2.
var oldWords = map[string]bool{
	"y": true, "Y": true, "yes": true, "Yes": true, "YES": true, "on": true, "On": true, "ON": true,
	"n": false, "N": false, "no": false, "No": false, "NO": false, "off": false, "Off": false, "OFF": false,
}

var decimal = lazyregexp.New(`^[-+]?[0-9]+$`)

// Read reads the first document of a text. It is nil if there is nothing in it. Each error is an *Error.
func Read(text []byte) (any, error) {
	var doc yaml.Node
	if err := yaml.Unmarshal(text, &doc); err != nil {
		return nil, syntaxError(text, err)
	}
	if len(doc.Content) == 0 {
		return nil, nil
	}
	r := reader{open: map[*yaml.Node]bool{}}
	return r.value(doc.Content[0])
}

// reader makes the tree.
type reader struct {
	open    map[*yaml.Node]bool // what an alias stands for and is being read
	aliased int                 // values read through aliases
}

func (r *reader) value(n *yaml.Node) (any, error) {
	if len(r.open) > 0 {
		if r.aliased++; r.aliased > aliasedMax {
			return nil, &Error{Want: "fewer aliases: the document has excessive aliasing"}
		}
	}
	switch n.Kind {
	case yaml.AliasNode:
		if r.open[n.Alias] {
			return nil, &Error{n.Line, fmt.Sprintf("another alias: %q contains itself", "*"+n.Value)}
		}
		r.open[n.Alias] = true
		defer delete(r.open, n.Alias)
		return r.value(n.Alias)
	case yaml.MappingNode:
		return r.mapping(n)
	case yaml.SequenceNode:
		list := make([]any, len(n.Content))
		for i, c := range n.Content {
			var err error
			if list[i], err = r.value(c); err != nil {
				return nil, err
			}
		}
		return list, nil
	}
	return scalar(n)
}

func (r *reader) mapping(n *yaml.Node) (any, error) {
	out := make(map[string]any, len(n.Content)/2)
	var merged []*yaml.Node
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		if key.ShortTag() == "!!merge" {
			merged = append(merged, value)
			continue
		}
		if key.Kind == yaml.AliasNode {
			key = key.Alias
		}
		if key.Kind != yaml.ScalarNode || key.ShortTag() == "!!null" {
			return nil, &Error{n.Content[i].Line, "a plain name before the colon, or quotes around a value that begins with {{"}
		}
		if _, twice := out[key.Value]; twice {
			return nil, &Error{n.Content[i].Line, fmt.Sprintf("each field once: key %q already set above", key.Value)}
		}
		v, err := r.value(value)
		if err != nil {
			return nil, err
		}
		out[key.Value] = v
	}
	for _, m := range merged {
		if err := r.merge(out, m); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// merge adds what out does not have: of several maps the first one counts.
func (r *reader) merge(out map[string]any, n *yaml.Node) error {
	v, err := r.value(n)
	if err != nil {
		return err
	}
	list, ok := v.([]any)
	if !ok {
		list = []any{v}
	}
	for _, v := range list {
		m, ok := v.(map[string]any)
		if !ok {
			return &Error{n.Line, "fields, or a list of fields, after <<"}
		}
		for k, v := range m {
			if _, has := out[k]; !has {
				out[k] = v
			}
		}
	}
	return nil
}

func scalar(n *yaml.Node) (any, error) {
	switch n.ShortTag() {
	case "!!null":
		return nil, nil
	case "!!binary":
		b, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(n.Value), ""))
		if err != nil {
			return nil, &Error{n.Line, "base64 after !!binary"}
		}
		return string(b), nil
	case "!!int", "!!float", "!!bool":
		return plain(n.Value), nil
	}
	if _, is := oldWords[n.Value]; is && n.Style == 0 {
		return plain(n.Value), nil
	}
	return n.Value, nil
}

// plain reads a number or a word for true or false; anything else is text.
func plain(text string) any {
	if v, is := oldWords[text]; is {
		return Scalar{text, v}
	}
	switch strings.ToLower(text) {
	case "true":
		return Scalar{text, true}
	case "false":
		return Scalar{text, false}
	}
	number := strings.ReplaceAll(text, "_", "")
	if decimal.MatchString(number) {
		return Scalar{text, json.Number(shortDecimal(number))}
	}
	if i, err := strconv.ParseInt(number, 0, 64); err == nil {
		return Scalar{text, json.Number(strconv.FormatInt(i, 10))}
	}
	f, err := strconv.ParseFloat(number, 64)
	if err != nil || math.IsInf(f, 0) || math.IsNaN(f) {
		return text
	}
	b, err := json.Marshal(f)
	if err != nil {
		return text
	}
	return Scalar{text, json.Number(b)}
}

// shortDecimal drops what JSON does not take: a plus, and zeros at the front.
func shortDecimal(s string) string {
	digits := strings.TrimLeft(s, "+-0")
	switch {
	case digits == "":
		return "0"
	case s[0] == '-':
		return "-" + digits
	}
	return digits
}
