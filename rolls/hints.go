package rolls

import (
	"fmt"
	"maps"
	"path"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"vcn/internal/lazyregexp"
	"vcn/internal/spelling"
)

// wantFile says which file of the roll may be meant by a name that it does not have.
func (r *Roll) wantFile(name string) string {
	const want = "a file in the roll's directory"
	names := slices.Sorted(maps.Keys(r.Files))
	clean := path.Clean(strings.ReplaceAll(name, `\`, "/"))
	for _, same := range []func(string) bool{
		func(n string) bool { return strings.EqualFold(n, clean) },
		func(n string) bool { return path.Base(n) == path.Base(clean) },
		func(n string) bool {
			return len(clean) < 100 && len(n) < 100 && len(near(clean, []string{n})) > 0 && !strings.HasPrefix(n, clean+"/")
		},
	} {
		if i := slices.IndexFunc(names, same); i >= 0 {
			return fmt.Sprintf("%s, by its plain name: %s", want, names[i])
		}
	}
	if slices.ContainsFunc(names, func(n string) bool { return strings.HasPrefix(n, clean+"/") }) {
		return want + "; each file of a directory needs an entry of its own"
	}
	return want
}

// applianceWords are what people write for the appliances that come with vcn.
var applianceWords = map[string][]string{
	`"*"`:             {"all", "any", "every", "everywhere", "common", "default", "both", "node", "nodes", "all-nodes", "cluster"},
	ApplianceFrontend: {"frontend", "front-end", "head", "headnode", "head-node", "master", "controller", "server", "main"},
	ApplianceWorker:   {"worker", "compute", "compute-node", "client", "exec", "execute"},
	ApplianceLogin:    {"login", "login-node", "submit"},
	ApplianceData:     {"data", "data-node", "storage"},
}

// Notes returns what is right in a roll, but likely not meant. It names each appliance that the
// roll makes, because no node gets its entries until a specification asks for it.
func (r *Roll) Notes() (notes []string) {
	for _, a := range r.Appliances() {
		if a == AnyAppliance || !(Recipe{Appliance: a}).extendsWorker() {
			continue
		}
		note := fmt.Sprintf("apply.%s makes a new appliance: only worker groups with \"appliance: %[1]s\" get its entries.", a)
		for _, known := range slices.Sorted(maps.Keys(applianceWords)) {
			if slices.ContainsFunc(applianceWords[known], func(w string) bool {
				return a == w || a == w+"s" || w == known && spelling.Distance(a, w) <= len(w)/3
			}) {
				note += " Did you mean " + known + "?"
				break
			}
		}
		notes = append(notes, note)
	}
	return notes
}

// templateMessage splits an error of text/template into line, expression and problem.
var templateMessage = lazyregexp.New(`(?s)^template: .*?:(\d+)(?::\d+)?: (?:executing ".*?" at <(.*?)>: )?(.*)$`)

// templateRemedies translate the problems of text/template.
var templateRemedies = []struct {
	problem *lazyregexp.Regexp
	want    string
}{
	{lazyregexp.New(`^function "(.*)" not defined`), "a function of docs/reference/rolls.md instead of $1; data begins with a dot, as in {{.Node.Name}}"},
	{lazyregexp.New(`^undefined variable "(.*)"`), "a variable that is set before it is used, instead of $1"},
	{lazyregexp.New(`^unexpected EOF`), "an {{end}} for each if, range and with"},
	{lazyregexp.New(`^unexpected \{\{(end|else)`), "an if, range or with before this {{$1}}"},
	{lazyregexp.New(`^unclosed|^unterminated|^bad character U\+007D|^unexpected "\}"`), "a }} for each {{, and an end for each quote and parenthesis"},
	{lazyregexp.New(`^missing value`), "a value between {{ and }}, as in {{if .Node.Public}}"},
	{lazyregexp.New(`^nil pointer evaluating \*rolls.User`), "forEach: user on a file that uses .User"},
	{lazyregexp.New(`^nil pointer`), "{{with …}} around a value that some nodes lack, such as .Node.Public"},
	{lazyregexp.New(`^range can't iterate`), "a list after range, such as .Workers"},
	{lazyregexp.New(`^wrong number of args for (\w+): want (\d+)`), "the right number of arguments for $1: $2"},
	{lazyregexp.New(`index out of range`), "an index that the list has, counted from 0; guard it with {{with}} or {{range}}"},
	{lazyregexp.New(`^error calling (ip|prefix|network)`), "an address with its prefix after $1, such as .Node.Private.Address"},
	{lazyregexp.New(`^error calling (secret\w*|seq|div|hostlist): (.*)`), "other arguments for $1: $2"},
	{lazyregexp.New(`^wrong type|^expected |^error calling|incompatible types|invalid type`), "arguments of the kinds that docs/reference/rolls.md names: text, numbers or lists"},
}

var unknownField = lazyregexp.New(`^can't evaluate field (\w+) in type \*?(.*)`)

// templateFault explains an error of text/template: the line, the wrong expression if the error
// names one, and what would be right.
func templateFault(err error) (line int, expression, want string) {
	want = `a template as docs/reference/rolls.md describes it; write {{"{{"}} for braces that are plain text`
	m := templateMessage.FindStringSubmatch(err.Error())
	if m == nil {
		return 0, "", want
	}
	line, _ = strconv.Atoi(m[1]) // it is digits
	if f := unknownField.FindStringSubmatch(m[3]); f != nil {
		return line, m[2], wantData(f[1], f[2])
	}
	for _, r := range templateRemedies {
		if at := r.problem.FindStringSubmatchIndex(m[3]); at != nil {
			return line, m[2], string(r.problem.ExpandString(nil, r.want, m[3], at))
		}
	}
	return line, m[2], want
}

// wantData says what a template may ask of a value of the named type, which lacks the field.
func wantData(field, typeName string) string {
	if strings.HasPrefix(typeName, "[]") {
		return "{{range}} or index, because the value before ." + field + " is a list"
	}
	types := []reflect.Type{reflect.TypeFor[Data](), reflect.TypeFor[ClusterInfo](), reflect.TypeFor[Node](), reflect.TypeFor[NIC](),
		reflect.TypeFor[Group](), reflect.TypeFor[User](), reflect.TypeFor[Mount](), reflect.TypeFor[Ports](), reflect.TypeFor[Site]()}
	i := slices.IndexFunc(types, func(t reflect.Type) bool { return t.String() == typeName })
	if i < 0 {
		return "no ." + field + " here, because the value before it has no fields"
	}
	var names []string
	for f := range types[i].Fields() {
		names = append(names, "."+f.Name)
	}
	want := fmt.Sprintf("one of %s instead of .%s", strings.Join(names, " "), field)
	if _, top := types[0].FieldByName(field); top {
		want += "; inside range and with, write $." + field
	}
	return want
}
