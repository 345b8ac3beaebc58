package audit

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/plaintext"
)

const (
	fieldsMax     = 40 // of one object
	valueBytesMax = 160
	hidden        = "(hidden)"
)

var (
	// secretNames matches the fields whose values are hidden, with all that is in them. Bytes are hidden
	// under any name.
	secretNames = regexp.MustCompile(`Secret|Password|Hash|Nonce|Verifier|(Key|Token|Code)$|^User(Data)?$`)
	// personalPaths matches the parts of an api.Identity. The trail outlives the time for which they are kept.
	personalPaths = regexp.MustCompile(`(^|\.)(person|left\[.*\])\.(name|login|mail|number)$`)
	// randomNames are fields that look like secrets and are none. All other text passes api.Hide.
	randomNames = []string{"ID", "Owner", "Course", "Person", "Author", "Digest", "Recipe", "First"}
	// bookkeeping are fields that say nothing to an auditor, or what others say too.
	bookkeeping = []string{"Modified", "Created", "Since", "Phases", "Conditions", "Periods", "Notices", "Recipes", "Requested", "Offers", "Lag",
		"Patching", "LastLogin", "RolesUntil", "LapseWarned"}
)

// secretFields remembers the answers of secretNames, which is slow. Its keys are names of struct fields, so they are few.
var secretFields sync.Map

func isSecret(field string) bool {
	secret, known := secretFields.Load(field)
	if !known {
		secret = secretNames.MatchString(field)
		secretFields.Store(field, secret)
	}
	return secret.(bool)
}

// changedFields returns the fields in which two rows of one type differ; either may be nil. It reports
// whether there are more than fieldsMax.
func changedFields(before, after any) (fields []api.AuditField, cut bool) {
	var d difference
	d.compare("", "", reflect.ValueOf(before), reflect.ValueOf(after))
	hidePeople(d.fields)
	return d.fields, d.cut
}

// hidePeople hides what lists of people have said.
func hidePeople(fields []api.AuditField) {
	for i, f := range fields {
		if (strings.Contains(f.Name, "person.") || strings.Contains(f.Name, "left[")) && personalPaths.MatchString(f.Name) {
			fields[i].Before, fields[i].After = masked(present(reflect.ValueOf(f.Before))), masked(present(reflect.ValueOf(f.After)))
		}
	}
}

type difference struct {
	fields []api.AuditField
	cut    bool
}

// compare adds the differences of two values at a path. field is the name of the struct field that they
// are in. A value that is not valid is absent.
func (d *difference) compare(path, field string, a, b reflect.Value) {
	a, b = present(a), present(b)
	if d.cut || !a.IsValid() && !b.IsValid() || a.IsValid() && b.IsValid() && reflect.DeepEqual(a.Interface(), b.Interface()) {
		return
	}
	some := b
	if !b.IsValid() {
		some = a
	}
	switch t := some.Type(); {
	case isSecret(field) || isBytes(t):
		d.add(path, masked(a), masked(b))
	case t == reflect.TypeFor[model.Node]() && a.IsValid() != b.IsValid(): // the specification says it
	case isPlain(t):
		if before, after := text(field, a), text(field, b); before != after || t.Kind() == reflect.String {
			d.add(path, before, after)
		}
	case t.Kind() == reflect.Struct:
		d.compareStructs(path, t, a, b)
	case t.Kind() != reflect.Map && isPlain(t.Elem()):
		before, after := texts(field, a), texts(field, b)
		d.add(path, joined(before, after), joined(after, before))
	default:
		skipped := equalEnds(a, b)
		before, after := elements(a, skipped), elements(b, skipped)
		all := maps.Clone(before)
		maps.Copy(all, after)
		for _, k := range slices.Sorted(maps.Keys(all)) {
			d.compare(path+"["+plaintext.Clip(api.Hide(k), valueBytesMax, "…")+"]", field, before[k], after[k])
		}
	}
}

func (d *difference) compareStructs(path string, t reflect.Type, a, b reflect.Value) {
	at := func(v reflect.Value, i int) reflect.Value {
		if !v.IsValid() {
			return v
		}
		return v.Field(i)
	}
	for i := range t.NumField() {
		f, inner := t.Field(i), path
		named := f.Name == "Name" || f.Name == "ID"
		saidAlready := named && (path == "" || strings.HasSuffix(path, "]")) && a.IsValid() != b.IsValid()
		if !f.IsExported() || saidAlready || slices.Contains(bookkeeping, f.Name) || strings.HasSuffix(f.Name, "Index") {
			continue
		}
		if !f.Anonymous {
			inner = strings.TrimPrefix(path+"."+lowerFirst(f.Name), ".")
		}
		d.compare(inner, f.Name, at(a, i), at(b, i))
	}
}

func (d *difference) add(path, before, after string) {
	if d.cut = len(d.fields) == fieldsMax; !d.cut {
		d.fields = append(d.fields, api.AuditField{Name: path, Before: plaintext.Clip(before, valueBytesMax, "…"), After: plaintext.Clip(after, valueBytesMax, "…")})
	}
}

// present follows pointers, and makes a zero or empty value absent.
func present(v reflect.Value) reflect.Value {
	for v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
		v = v.Elem()
	}
	if !v.IsValid() || v.IsZero() || (v.Kind() == reflect.Slice || v.Kind() == reflect.Map) && v.Len() == 0 {
		return reflect.Value{}
	}
	return v
}

func isBytes(t reflect.Type) bool {
	return (t.Kind() == reflect.Slice || t.Kind() == reflect.Array) && t.Elem().Kind() == reflect.Uint8
}

// isPlain reports whether values of a type are shown as one text.
func isPlain(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Struct:
		return t == reflect.TypeFor[time.Time]()
	case reflect.Slice, reflect.Array, reflect.Map, reflect.Pointer, reflect.Interface:
		return false
	}
	return true
}

func masked(v reflect.Value) string {
	if v.IsValid() {
		return hidden
	}
	return ""
}

// text shows a plain value.
func text(field string, v reflect.Value) string {
	if !v.IsValid() {
		return ""
	}
	if t, ok := v.Interface().(time.Time); ok {
		return t.UTC().Format(time.RFC3339)
	}
	s := fmt.Sprint(v.Interface())
	switch {
	case field == "Webhook": // its path is as good as a password at many services
		if u, err := url.Parse(s); err == nil {
			return u.Scheme + "://" + u.Host + "/…"
		}
		return hidden
	case field == "Keys": // a comment is often an address
		s = api.KeyWithoutComment(s)
	case v.Kind() != reflect.String || slices.Contains(randomNames, field):
		return s
	}
	return cmp.Or(api.Hide(s), hidden)
}

// texts shows the elements of a list of plain values.
func texts(field string, list reflect.Value) (out []string) {
	if list.IsValid() {
		for _, v := range list.Seq2() {
			if v = present(v); v.IsValid() {
				out = append(out, text(field, v))
			}
		}
	}
	return out
}

// joined shows a list. Of a long list it shows the elements that the other one lacks.
func joined(list, other []string) string {
	if all := strings.Join(list, ", "); len(all) <= valueBytesMax || len(other) == 0 {
		return all
	}
	own := slices.DeleteFunc(slices.Clone(list), func(s string) bool { return slices.Contains(other, s) })
	return strings.Join(append(own, "…"), ", ")
}

// ends counts elements at the beginning and at the end of a list.
type ends struct{ first, last int }

// equalEnds returns the elements with which two lists both begin, and the named ones with which both end. Of a thousand
// accounts, that is usually all but one. Maps have none.
func equalEnds(a, b reflect.Value) (e ends) {
	if a.Kind() != reflect.Slice || b.Kind() != reflect.Slice {
		return e
	}
	equal := elementComparer(a, b)
	shorter := min(a.Len(), b.Len())
	for e.first < shorter && equal(e.first, e.first) {
		e.first++
	}
	for e.first+e.last < shorter {
		if i := a.Len() - 1 - e.last; !equal(i, b.Len()-1-e.last) || elementName(a.Index(i)) == "" {
			break
		}
		e.last++
	}
	return e
}

// elementComparer returns a function that reports whether element i of a equals element k of b. Reflection is too slow for
// the accounts of a large course.
func elementComparer(a, b reflect.Value) func(i, k int) bool {
	switch x := a.Interface().(type) {
	case []api.User:
		y := b.Interface().([]api.User)
		return func(i, k int) bool { return x[i].Equal(&y[k]) }
	case []model.User:
		y := b.Interface().([]model.User)
		return func(i, k int) bool { return x[i].Equal(&y[k]) }
	}
	return func(i, k int) bool {
		return reflect.DeepEqual(a.Index(i).Addr().Interface(), b.Index(k).Addr().Interface())
	}
}

func elementName(e reflect.Value) string {
	if name := textField(e, "Name"); name != "" {
		return name
	}
	return cmp.Or(textField(e, "Account"), textField(e, "ID"))
}

// elements returns the elements of a map by key, and those of a list by name or else by position. It leaves out the ends of a list.
func elements(v reflect.Value, skipped ends) map[string]reflect.Value {
	out := map[string]reflect.Value{}
	if !v.IsValid() {
		return out
	}
	add := func(key string, e reflect.Value) {
		if _, taken := out[key]; taken {
			key += " " + strconv.Itoa(skipped.first+len(out))
		}
		out[key] = e
	}
	if v.Kind() == reflect.Map {
		for k, e := range v.Seq2() {
			add(fmt.Sprint(k.Interface()), e)
		}
		return out
	}
	for i := skipped.first; i < v.Len()-skipped.last; i++ {
		add(cmp.Or(elementName(v.Index(i)), strconv.Itoa(i)), v.Index(i))
	}
	return out
}

// lowerFirst writes a field's name as JSON names are written: CAKey becomes caKey, and CPUs cpus.
func lowerFirst(name string) string {
	n := strings.IndexFunc(name, unicode.IsLower)
	switch {
	case n < 0 || name[n:] == "s":
		n = len(name)
	case n > 1:
		n--
	}
	return strings.ToLower(name[:n]) + name[n:]
}

var wordStart = regexp.MustCompile(`([a-z])([A-Z])`)

// words makes "reservation book" of ReservationBook.
func words(name string) string { return strings.ToLower(wordStart.ReplaceAllString(name, "$1 $2")) }
