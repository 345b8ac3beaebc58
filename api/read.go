package api

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"reflect"
	"slices"
	"sort"
	"strconv"
	"strings"
	"sync"

	"vcn/internal/plaintext"
	"vcn/internal/spelling"
	"vcn/internal/yamltree"
)

// SpecSizeMax bounds a specification's text, in bytes.
const SpecSizeMax = 1 << 20

// FieldErrorsMax bounds how many field errors one answer carries.
const FieldErrorsMax = 50

// entriesMax bounds the lists and maps whose fields have no bound in fieldRules. No request needs more.
const entriesMax = MembersMax

// ReadSpec reads one specification in YAML or JSON, at most SpecSizeMax bytes.
// It is strict: unknown fields, values of the wrong kind, duplicate keys, ssh keys
// that sshd would refuse and a second document are errors. It neither fills in
// defaults nor validates. The error is a *Problem with all field errors, or that
// of the reader.
func ReadSpec(r io.Reader) (Spec, error) {
	var s Spec
	if err := ReadStrict(r, SpecSizeMax, &s); err != nil {
		return Spec{}, err
	}
	return s, nil
}

// ReadStrict reads one YAML or JSON document of at most max bytes into the
// struct that v points to, as ReadSpec does. max also bounds the document with
// its aliases expanded, and the number of its values: see [yamltree.Limit].
func ReadStrict(r io.Reader, max int64, v any) error { return readWith(&walker{}, r, max, v) }

// ReadStored is [ReadStrict] for a file that a site keeps, such as vcnd.yaml or a blueprint. Such a file must still
// open after an upgrade. So 5.000 is five in it, and rules without a value count as left out.
func ReadStored(r io.Reader, max int64, v any) error {
	return readWith(&walker{stored: true}, r, max, v)
}

func readWith(w *walker, r io.Reader, max int64, v any) error {
	tree, err := readTree(r, max)
	if err != nil {
		return err
	}
	return decodeTree(tree, v, w)
}

func readTree(r io.Reader, max int64) (any, error) {
	data, err := io.ReadAll(io.LimitReader(r, max+1))
	if err != nil {
		return nil, fmt.Errorf("read text: %w", err)
	}
	if int64(len(data)) > max {
		return nil, &Problem{Title: "Payload Too Large", Status: 413, Code: CodeTooLarge,
			Detail: fmt.Sprintf("the text is larger than %s", Quantity(max))}
	}
	data = plaintext.Decode(data)
	if fault := plaintext.Fault(data); fault != "" {
		return nil, Invalid("cannot read the text: "+fault, nil)
	}
	if yamltree.HasSecondDocument(data) {
		return nil, Invalid("the text holds more than one YAML document; give one", nil)
	}
	tree, err := yamltree.Read(data, yamltree.Limit(max))
	if err != nil {
		return nil, Invalid("cannot read the text as YAML or JSON: "+cut(strings.Join(strings.Fields(err.Error()), " "), syntaxMax), nil)
	}
	return tree, nil
}

// decodeTree decodes a tree into v after checking it against v's type.
func decodeTree(tree, v any, w *walker) error {
	if tree == nil {
		return Invalid("the text is empty", nil)
	}
	tree = w.walk("", tree, reflect.TypeOf(v).Elem(), fieldRule{})
	if len(w.errs) > 0 {
		return Invalid(countErrors(len(w.errs)), w.errs)
	}
	plain, err := json.Marshal(tree)
	if err == nil {
		err = json.Unmarshal(plain, v)
	}
	if err != nil {
		return Invalid("cannot read the text: "+err.Error(), nil)
	}
	return nil
}

func countErrors(n int) string {
	if n == 1 {
		return "one field is wrong"
	}
	return strconv.Itoa(n) + " fields are wrong"
}

// walker checks a plain tree against Go types and collects what is wrong.
type walker struct {
	errs []FieldError
	// stored is set by ReadStored.
	stored bool
	// refusesNull is for files in which "none" and "as it is" are different things.
	refusesNull bool
}

func (w *walker) bad(field, value, want string) {
	if len(w.errs) < FieldErrorsMax {
		w.errs = append(w.errs, FieldError{Field: field, Value: value, Want: want})
	}
}

var (
	quantityType = reflect.TypeFor[Quantity]()
	specType     = reflect.TypeFor[Spec]()
)

// walk returns v with what encoding/json would not take made right: the number 0
// as a Quantity, a key as editors save it, the name "no". rule is that of the field
// that v belongs to.
func (w *walker) walk(path string, v any, t reflect.Type, rule fieldRule) any {
	if v == nil {
		if w.refusesNull {
			w.bad(path, "", wantValue(t, rule))
		}
		return nil
	}
	switch t {
	case quantityType:
		return w.quantity(path, v, rule)
	case reflect.TypeFor[Devices]():
		return w.devices(path, v)
	case reflect.TypeFor[Labels]():
		return w.walk(path, v, reflect.TypeFor[[]string](), fieldRule{want: WantPoolName, read: readPoolName})
	}
	switch t.Kind() {
	case reflect.Pointer:
		return w.walk(path, v, t.Elem(), rule)
	case reflect.Map:
		m, ok := v.(map[string]any)
		if !ok {
			w.bad(path, rule.shown(v), rule.wantMap())
			return nil
		}
		return w.entries(path, m, t.Elem(), rule)
	case reflect.Struct:
		m, ok := v.(map[string]any)
		if !ok {
			w.bad(path, rule.shown(v), "fields: "+strings.Join(fieldNames(t), ", "))
			return nil
		}
		return w.fields(path, m, t)
	case reflect.Slice:
		if _, one := v.(string); one && rule.single {
			v = []any{v}
		}
		l, ok := v.([]any)
		if !ok {
			shown := cut(rule.shown(v), keyHeadMax)
			want := wantList(shown, plainText(v))
			if line, isText := v.(string); isText && rule.line {
				want = wantCommandList(line)
			} else if isText && rule.takesForEmptyList(line) {
				want = "an empty list: []"
			}
			w.bad(path, shown, want)
			return nil
		}
		return w.list(path, l, t.Elem(), rule)
	case reflect.String:
		return w.text(path, v, rule)
	case reflect.Bool:
		s, _ := v.(yamltree.Scalar)
		if _, ok := s.Value.(bool); !ok {
			w.bad(path, rule.shown(v), "true or false")
		}
	case reflect.Int, reflect.Int64, reflect.Uint64:
		s, _ := v.(yamltree.Scalar)
		if n, ok := s.Value.(json.Number); !ok {
			w.bad(path, rule.shown(v), wantNumber(v))
		} else if _, err := strconv.ParseInt(n.String(), 10, 64); err != nil {
			w.bad(path, s.Text, "a whole number")
		} else if err := CheckDecimalPoint(s.Text); err != nil && !w.stored {
			w.bad(path, s.Text, wantOf(err))
		}
	}
	return v
}

// list walks the entries of a list.
func (w *walker) list(path string, l []any, t reflect.Type, rule fieldRule) any {
	if w.tooLong(path, len(l), rule) {
		return nil
	}
	for i := 0; i < len(l) && len(w.errs) < FieldErrorsMax; i++ {
		l[i] = w.walk(path+"["+strconv.Itoa(i)+"]", l[i], t, rule)
	}
	return l
}

// tooLong refuses a list or a map with more entries than its field takes.
func (w *walker) tooLong(path string, entries int, rule fieldRule) bool {
	most := cmp.Or(rule.most, entriesMax)
	if entries > most {
		w.bad(path, fmt.Sprintf("%d entries", entries), fmt.Sprintf("at most %d", most))
	}
	return entries > most
}

// wantValue says what to write in a field that has no value.
func wantValue(t reflect.Type, rule fieldRule) string {
	switch {
	case rule.want == wantReach:
		return wantRules
	case t.Kind() == reflect.Slice:
		return "a value, or [] for none; or leave the field out"
	case t.Kind() == reflect.String:
		return `a value, or "" for none; or leave the field out`
	}
	return "a value; or leave the field out"
}

// text reads a text. Words that only YAML 1.1 takes for true or false are text; so are numbers
// where the rule says it.
func (w *walker) text(path string, v any, rule fieldRule) any {
	s, ok := v.(string)
	if scalar, is := v.(yamltree.Scalar); is && (scalar.IsOldWord() || rule.numbers || rule.length && scalar.Text == "0") {
		s, ok = scalar.Text, true
	}
	if !ok {
		w.bad(path, rule.shown(v), rule.wantText(plainText(v)))
		return v
	}
	if rule.length {
		return NormalLength(s)
	}
	if rule.read != nil {
		normal, want := rule.read(s)
		if want != "" {
			w.bad(path, rule.shown(s), want)
		}
		return normal
	}
	return s
}

func (w *walker) quantity(path string, v any, rule fieldRule) any {
	s, ok := v.(string)
	if scalar, is := v.(yamltree.Scalar); is {
		n, isNumber := scalar.Value.(json.Number)
		s, ok = n.String(), isNumber
	}
	if !ok {
		w.bad(path, Hide(plainText(v)), wantQuantity)
		return nil
	}
	q, err := ParseSize(s)
	if rule.rate {
		q, err = ParseRate(s)
	}
	if err != nil {
		w.bad(path, Hide(s), wantOf(err))
		return nil
	} else if _, err := ParseQuantity(s); err == nil {
		return s // a later refusal repeats it as it was written
	}
	return q.String()
}

func (w *walker) devices(path string, v any) any {
	m, _ := w.walk(path, v, reflect.TypeFor[map[string]int](), fieldRule{want: "numbers by pool, such as {a100: 2}"}).(map[string]any)
	for _, pool := range slices.Sorted(maps.Keys(m)) {
		if !ValidPoolName(pool) {
			w.bad(path, Hide(pool), "the name of a pool: "+WantPoolName)
		}
	}
	return m
}

func readPoolName(name string) (normal, want string) {
	if !ValidPoolName(name) {
		return name, WantPoolName
	}
	return name, ""
}

func (w *walker) fields(path string, m map[string]any, t reflect.Type) any {
	known := fieldTypes(t)
	switch t {
	case specType:
		prefix := strings.TrimPrefix(path+".", ".")
		w.homeVolume(prefix, m)
		w.emptyRules(prefix, m)
	case reflect.TypeFor[Quota](), reflect.TypeFor[QuotaPeriod](), reflect.TypeFor[NodeLimits](), reflect.TypeFor[ProjectSpec]():
		readUnlimited(m, t)
	case reflect.TypeFor[Budget]():
		if m["hours"] == nil {
			delete(m, "hours")
			w.bad(path+".hours", "", "a whole number of hours, such as 5000; 0 allows nothing")
		}
	}
	for _, key := range slices.Sorted(maps.Keys(m)) {
		if len(w.errs) >= FieldErrorsMax {
			break
		}
		at := key
		if path != "" {
			at = path + "." + key
		}
		f, ok := known[key]
		if !ok {
			w.bad(at, "", "a known field; "+nearField(key, fieldNames(t)))
			continue
		}
		wrong := len(w.errs)
		m[key] = w.walk(at, m[key], f.typ, f.rule)
		if len(w.errs) == wrong && f.rule.notZero != "" && isZero(m[key]) {
			w.bad(at, plainText(m[key]), f.rule.notZero)
		}
	}
	return m
}

// entries walks a map from names to values. Nothing (null, or a name with no
// value in YAML) is not taken for zero: it would be for a count.
func (w *walker) entries(path string, m map[string]any, t reflect.Type, rule fieldRule) any {
	if w.tooLong(path, len(m), rule) {
		return nil
	}
	for _, key := range slices.Sorted(maps.Keys(m)) {
		if len(w.errs) >= FieldErrorsMax {
			break
		}
		if m[key] == nil {
			w.bad(path+"."+key, "", "a value; "+rule.wantMap())
			continue
		}
		m[key] = w.walk(path+"."+key, m[key], t, fieldRule{})
	}
	return m
}

// knownField is a field that may be written.
type knownField struct {
	typ  reflect.Type
	rule fieldRule
}

// knownFields caches fieldTypes, by reflect.Type.
var knownFields sync.Map

// fieldTypes returns a struct's JSON names with their types and rules, embedded
// structs included. The caller must not change the map.
func fieldTypes(t reflect.Type) map[string]knownField {
	if known, ok := knownFields.Load(t); ok {
		return known.(map[string]knownField)
	}
	out := map[string]knownField{}
	for i := range t.NumField() {
		f := t.Field(i)
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		switch {
		case f.Anonymous && name == "":
			for n, ft := range fieldTypes(f.Type) {
				out[n] = ft
			}
		case f.IsExported() && name != "" && name != "-":
			out[name] = knownField{f.Type, ruleOf(t, name)}
		}
	}
	knownFields.Store(t, out)
	return out
}

func fieldNames(t reflect.Type) []string {
	var names []string
	for n := range fieldTypes(t) {
		names = append(names, n)
	}
	sort.Strings(names)
	return names
}

// fieldAliases are words people use for a field of another name.
var fieldAliases = map[string]string{
	"ram": "memory", "mem": "memory", "cores": "cpus", "vcpus": "cpus", "storage": "disk",
	"nodes": "workers", "until": "end", "duration": "for", "length": "for", "sshkeys": "keys",
	"gpu": "devices", "gpus": "devices", "device": "devices", "labels": "needs", "replicas": "count", "sudo": "admin", "from": "start",
	"ports": "expose", "timezone": "zone", "tz": "zone", "rrule": "repeat", "exdate": "except", "exceptions": "except", "email": "mail", "url": "webhook",
}

// nearField names the known field that is closest to an unknown one, or all.
func nearField(key string, known []string) string {
	low := strings.ToLower(strings.NewReplacer("_", "", "-", "").Replace(key))
	if a := fieldAliases[low]; slices.Contains(known, a) {
		return fmt.Sprintf("did you mean %q?", a)
	}
	best, bestDistance := "", len(low)/2+1
	if bestDistance > 3 {
		bestDistance = 3
	}
	for _, k := range known {
		if d := spelling.Distance(low, strings.ToLower(k)); d < bestDistance {
			best, bestDistance = k, d
		}
	}
	if best != "" {
		return fmt.Sprintf("did you mean %q?", best)
	}
	return "the fields here are " + strings.Join(known, ", ")
}

// plainText returns a value of the wrong kind as text, for a message. A list or a map that is too large to be
// repeated is hidden without being written.
func plainText(v any) string {
	switch x := v.(type) {
	case string:
		return x
	case yamltree.Scalar:
		return x.Text
	}
	if textSize(v) > hideMax {
		return hidden
	}
	b, err := json.Marshal(v)
	if err != nil {
		return ""
	}
	return string(b)
}

// textSize returns the least number of bytes that a tree has in JSON.
func textSize(v any) int {
	size := 1
	switch v := v.(type) {
	case string:
		size += len(v)
	case []any:
		for _, entry := range v {
			size += textSize(entry)
		}
	case map[string]any:
		for key, entry := range v {
			size += len(key) + textSize(entry)
		}
	}
	return size
}
