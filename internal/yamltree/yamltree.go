package yamltree

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"vcn/internal/lazyregexp"
)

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

// ReadYAML reads the first document of a text. It is nil if there is nothing in it. Each error is an *Error.
func ReadYAML(text []byte, limit Limit) (any, error) {
	root, err := Parse(text, limit)
	if root == nil {
		return nil, err
	}
	return value(root)
}

// ReadStored reads a text that ReadYAML of this or an earlier release has accepted. It checks no limit, because
// that release may have had wider ones. It must not get any other text.
func ReadStored(text []byte) (any, error) {
	root, err := parse(text)
	if root == nil {
		return nil, err
	}
	return value(root)
}

// Parse returns the root node of a text's first document, or nil if there is nothing in it. A caller may follow
// all aliases in it without exceeding the limit. Each error is an *Error.
func Parse(text []byte, limit Limit) (*yaml.Node, error) {
	if err := limit.checkText(text); err != nil {
		return nil, err
	}
	root, err := parse(text)
	if root == nil {
		return nil, err
	}
	if err := limit.checkExpansion(root); err != nil {
		return nil, err
	}
	return root, nil
}

func parse(text []byte) (*yaml.Node, error) {
	var doc yaml.Node
	lines := &lineReader{text: text}
	if err := yaml.NewDecoder(lines).Decode(&doc); err == io.EOF {
		return nil, nil
	} else if err != nil {
		return nil, syntaxError(text, lines.read, err)
	}
	return doc.Content[0], nil
}

// value makes the tree of a node.
func value(n *yaml.Node) (any, error) {
	switch n.Kind {
	case yaml.AliasNode:
		return value(n.Alias)
	case yaml.MappingNode:
		return mapping(n)
	case yaml.SequenceNode:
		list := make([]any, len(n.Content))
		for i, c := range n.Content {
			var err error
			if list[i], err = value(c); err != nil {
				return nil, err
			}
		}
		return list, nil
	}
	return scalar(n)
}

func mapping(n *yaml.Node) (any, error) {
	out := map[string]any{} // not sized in advance: the second key may be a duplicate
	var merged []*yaml.Node
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, content := n.Content[i], n.Content[i+1]
		if key.ShortTag() == "!!merge" {
			merged = append(merged, content)
			continue
		}
		if key.Kind == yaml.AliasNode {
			key = key.Alias
		}
		if key.Kind != yaml.ScalarNode || key.ShortTag() == "!!null" {
			return nil, &Error{Line: n.Content[i].Line, Want: "a plain name before the colon, or quotes around a value that begins with {{"}
		}
		if _, twice := out[key.Value]; twice {
			return nil, duplicateKey(n.Content[i].Line, key.Value)
		}
		v, err := value(content)
		if err != nil {
			return nil, err
		}
		out[key.Value] = v
	}
	for _, m := range merged {
		if err := merge(out, m); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func duplicateKey(line int, key string) *Error {
	return &Error{Line: line, Want: fmt.Sprintf("each field once: key %q already set above", key)}
}

// merge adds what out does not have: of several maps the first one counts.
func merge(out map[string]any, n *yaml.Node) error {
	v, err := value(n)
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
			return &Error{Line: n.Line, Want: "fields, or a list of fields, after <<"}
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
			return nil, &Error{Line: n.Line, Want: "base64 after !!binary"}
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
