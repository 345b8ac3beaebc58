package yamltree

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

const mebibyte = Limit(1 << 20)

func TestReadGivesWhatPeopleMean(t *testing.T) {
	for name, c := range map[string]struct{ in, want string }{
		"a number":                        {"a: 12", `{"a":12}`},
		"a leading zero is decimal":       {"a: 010", `{"a":10}`},
		"and with digits past seven":      {"a: 0089", `{"a":89}`},
		"only zeros":                      {"a: 000", `{"a":0}`},
		"a sign":                          {"a: [+012, -012, -0]", `{"a":[12,-12,0]}`},
		"marked octal, hex and binary":    {"a: [0o17, 0x1f, 0b11]", `{"a":[15,31,3]}`},
		"digits in groups":                {"a: 1_000", `{"a":1000}`},
		"a whole number with a point":     {"a: [2.0, 1e3, 1.5]", `{"a":[2,1000,1.5]}`},
		"more digits than 64 bits":        {"a: 99999999999999999999", `{"a":99999999999999999999}`},
		"no number":                       {"a: [.inf, .nan]", `{"a":[".inf",".nan"]}`},
		"a time of day is text":           {"a: 1:30", `{"a":"1:30"}`},
		"a date is text":                  {"a: 2030-12-24", `{"a":"2030-12-24"}`},
		"quotes make text":                {`a: ["010", 'no']`, `{"a":["010","no"]}`},
		"a tag makes text":                {"a: !!str 010", `{"a":"010"}`},
		"a tag makes a number":            {`a: !!int "010"`, `{"a":10}`},
		"words for true and false":        {"a: [yes, No, on, true, FALSE]", `{"a":[true,false,true,true,false]}`},
		"names are text, whatever else":   {"{no: 1, y: 2, 010: 3, 1.10: 4}", `{"010":3,"1.10":4,"no":1,"y":2}`},
		"nothing":                         {"a:\nb: ~", `{"a":null,"b":null}`},
		"a key beside a merge key wins":   {"x: &x {a: 1, b: 2}\ny: {<<: *x, b: 3}", `{"x":{"a":1,"b":2},"y":{"a":1,"b":3}}`},
		"before it, too":                  {"x: &x {a: 1, b: 2}\ny: {b: 3, <<: *x}", `{"x":{"a":1,"b":2},"y":{"a":1,"b":3}}`},
		"of merged maps the first wins":   {"- &x {a: 1}\n- &y {a: 2, b: 2}\n- {<<: [*x, *y]}", `[{"a":1},{"a":2,"b":2},{"a":1,"b":2}]`},
		"a merge of a merge":              {"- &x {a: 1, b: 1}\n- &y {<<: *x, b: 2}\n- {<<: *y, c: 3}", `[{"a":1,"b":1},{"a":1,"b":2},{"a":1,"b":2,"c":3}]`},
		"text in base64":                  {"a: !!binary aGk=", `{"a":"hi"}`},
		"JSON":                            {`{"a": [1, "b", true, null]}`, `{"a":[1,"b",true,null]}`},
		"an emoji in JSON":                {`["\ud83d\ude00"]`, `["😀"]`},
		"a block, with its last line end": {"a: |\n  b\n", `{"a":"b\n"}`},
	} {
		t.Run(name, func(t *testing.T) {
			v, err := Read([]byte(c.in), mebibyte)
			if err != nil {
				t.Fatal(err)
			}
			got, err := json.Marshal(v)
			if err != nil || string(got) != c.want {
				t.Errorf("got %s, %v; want %s", got, err, c.want)
			}
		})
	}
}

func TestScalarKeepsItsText(t *testing.T) {
	v, err := Read([]byte("[010, no, true]"), mebibyte)
	if err != nil {
		t.Fatal(err)
	}
	got := ""
	for _, x := range v.([]any) {
		s := x.(Scalar)
		got += fmt.Sprint(s.Text, s.IsOldWord(), " ")
	}
	if got != "010false notrue truefalse " {
		t.Errorf("got %q", got)
	}
}

func TestReadRefuses(t *testing.T) {
	bomb := "a0: &a0 [x,x,x,x,x,x,x,x,x]\n"
	for i := range 8 {
		bomb += fmt.Sprintf("a%d: &a%d [%s]\n", i+1, i+1, strings.TrimSuffix(strings.Repeat(fmt.Sprintf("*a%d,", i), 9), ","))
	}
	for name, c := range map[string]struct{ in, want string }{
		"a key twice":                    {"a: 1\nb: 2\na: 3", `line 3: want each field once: key "a"`},
		"a key twice by its text":        {"{1: a, 1: b}", "already set"},
		"a merge of what is no map":      {"{<<: 1}", "after <<"},
		"a list for a name":              {"{[a]: 1}", "a plain name before"},
		"no name":                        {"{~: 1}", "a plain name before"},
		"what contains itself":           {"a: &a [*a]", "contains itself"},
		"a merge of itself":              {"a: &a {<<: *a}", "contains itself"},
		"an unknown alias":               {"a: *b", "line 1: want quotes around a value that begins with *"},
		"a bomb of aliases":              {bomb, "each time that an alias repeats it"},
		"aliases of a long text":         {"[&a " + strings.Repeat("x", 10_000) + strings.Repeat(", *a", 200) + "]", "at most 1048576 bytes"},
		"many values in JSON":            {"[" + strings.Repeat("0,", 70_000) + "0]", "at most 65536 values"},
		"many values in YAML":            {strings.Repeat("- 0\n", 70_000), "at most 65536 values"},
		"deep JSON":                      {strings.Repeat("[", 40) + strings.Repeat("]", 40), "fewer levels"},
		"a long name":                    {strings.Repeat("k", 300) + ": 1", "field names of at most 256 bytes"},
		"a tag directive":                {"%TAG !a! tag:a\n---\na: 1", "no %TAG"},
		"a key twice in JSON":            {"{\"a\": 1,\n\"a\": 2}", `line 2: want each field once: key "a"`},
		"half a surrogate pair in JSON":  {`["\ud83d"]`, "half of a surrogate pair"},
		"endless depth":                  {strings.Repeat("[", 50_000), "fewer levels"},
		"a fence of Markdown":            {"```yaml\na: 1\n```", "line 1: want no lines with ```"},
		"a no-break space":               {"a: 1\nb:\u00a02\nc: 3", "line 2: want plain spaces"},
		"a tab":                          {"a:\n\tb: 1", "line 2: want spaces"},
		"no YAML":                        {"a: b: c", "line 1: want quotes around a value that contains"},
		"no space after a colon":         {"a:[1]\nb: 2", "line 1: want a space after the colon"},
		"a shell's test":                 {"a:\n  - [ -e x ] && y", "line 2: want quotes around a value that begins with ["},
		"a star":                         {"a:\n  *:\n    b: 1", `line 2: want quotes around a name or value that begins with *`},
		"an indentation deep in a block": {"a:\n  b:\n    c: 1\n    d: [2]\n   e: 3\nf: 4", "line 5: want the indentation"},
		"an open bracket":                {"a: [1,\n  2]\nb: [1, 2\nc: 3\nd: 4", "line 3: want commas between entries, a closing ]"},
		"an open quote":                  {"a: 1\nb: \"x\nc: 3\n", "line 2: want a closing quote"},
		"a backslash":                    {"a: 1\nb: \"\\d\"", "line 2: want single quotes"},
	} {
		t.Run(name, func(t *testing.T) {
			if _, err := Read([]byte(c.in), mebibyte); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}
