package webui_test

import (
	"bytes"
	"cmp"
	"mime/multipart"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/html"
)

// button is a button of a form, with the request that a browser sends when somebody fills the form and presses it.
type button struct {
	label, method string
	action        *url.URL
	fields        url.Values
	multipart     bool
}

// String names the button. Buttons that do the same have the same name, whichever page has them.
func (b button) String() string {
	words := []string{b.method, b.action.Path, strconv.Quote(b.label), b.fields.Get("backup")}
	return strings.Join(words, " ")
}

func attribute(n *html.Node, name string) (string, bool) {
	i := slices.IndexFunc(n.Attr, func(a html.Attribute) bool { return a.Key == name })
	if i < 0 {
		return "", false
	}
	return n.Attr[i].Val, true
}

func attributeOr(n *html.Node, name, otherwise string) string {
	value, _ := attribute(n, name)
	return cmp.Or(value, otherwise)
}

func hasAttribute(n *html.Node, name string) bool {
	_, has := attribute(n, name)
	return has
}

func elementsOf(root *html.Node, tags ...string) (found []*html.Node) {
	for n := range root.Descendants() {
		if n.Type == html.ElementNode && slices.Contains(tags, n.Data) {
			found = append(found, n)
		}
	}
	return found
}

func textOf(root *html.Node) string {
	var words []string
	for n := range root.Descendants() {
		if n.Type == html.TextNode {
			words = append(words, strings.Fields(n.Data)...)
		}
	}
	return strings.Join(words, " ")
}

// buttons returns the buttons of all forms of a page.
func (p shown) buttons() (all []button) {
	if !strings.HasPrefix(p.header.Get("Content-Type"), "text/html") {
		return nil
	}
	root, _ := html.Parse(strings.NewReader(p.text)) // only the reader can fail
	here, _ := url.Parse(p.path)
	for _, form := range elementsOf(root, "form") {
		for _, n := range elementsOf(form, "button") {
			if attributeOr(n, "type", "submit") != "submit" || hasAttribute(n, "disabled") {
				continue
			}
			b := button{label: textOf(n), method: strings.ToUpper(attributeOr(n, "formmethod", attributeOr(form, "method", "get"))), fields: filledIn(form)}
			b.action, _ = here.Parse(attributeOr(n, "formaction", attributeOr(form, "action", p.path)))
			b.multipart = attributeOr(form, "enctype", "") == "multipart/form-data"
			if name, has := attribute(n, "name"); has {
				b.fields.Set(name, attributeOr(n, "value", ""))
			}
			all = append(all, b)
		}
	}
	return all
}

// filledIn returns the fields of a form. It changes numbers and times, and fills what is required, because a page may
// refuse an unchanged or incomplete form before the API has checked any right.
func filledIn(form *html.Node) url.Values {
	fields := url.Values{}
	for _, n := range elementsOf(form, "input", "select", "textarea") {
		name, kind := attributeOr(n, "name", ""), attributeOr(n, "type", n.Data)
		switch {
		case name == "" || kind == "file":
		case kind == "select":
			fields.Add(name, optionOf(n))
		case kind == "textarea":
			fields.Add(name, cmp.Or(textOf(n), typedInto[name]))
		case kind != "checkbox" && kind != "radio":
			fields.Add(name, typedOver(n, form))
		case hasAttribute(n, "checked") || hasAttribute(n, "required"):
			fields.Add(name, attributeOr(n, "value", "on"))
		}
	}
	return fields
}

// optionOf returns the chosen option of a list. If one is required, it returns the first that has a value.
func optionOf(list *html.Node) string {
	var values []string
	for _, option := range elementsOf(list, "option") {
		value, has := attribute(option, "value")
		if !has {
			value = textOf(option)
		}
		if hasAttribute(option, "selected") {
			return value
		}
		if value != "" || !hasAttribute(list, "required") {
			values = append(values, value)
		}
	}
	return append(values, "")[0]
}

// typedInto has values for empty fields, by their names. Other empty fields get a word if they are required.
var typedInto = map[string]string{"title": "Pressed", "homeQuota": "512MiB", "rolls": "slurm", "people": "Ida Berg;ida@example.org",
	"members": "ben", "who": "ben@example.org"}

var nameToConfirm = regexp.MustCompile(`(?:Type|type the name) (\S+?)(?: to confirm|\.(?: |$))`)

// typedOver returns what the visitor types into an input.
func typedOver(input, form *html.Node) string {
	name, kind, value := attributeOr(input, "name", ""), attributeOr(input, "type", ""), attributeOr(input, "value", "")
	if kind == "hidden" {
		return value
	}
	if n, err := strconv.Atoi(value); err == nil && kind == "number" {
		return strconv.Itoa(n + 1)
	}
	if t, err := time.Parse("2006-01-02T15:04", value); err == nil {
		return t.Add(10 * time.Minute).Format("2006-01-02T15:04")
	}
	if value = cmp.Or(value, typedInto[name]); value != "" || !hasAttribute(input, "required") {
		return value
	}
	if m := nameToConfirm.FindStringSubmatch(textOf(form)); m != nil {
		return m[1]
	}
	return "pressed"
}

// press sends the request of a button, and follows its redirects.
func (v *visitor) press(b button) shown {
	v.s.t.Helper()
	switch {
	case b.method == http.MethodGet:
		return v.get(b.action.Path + "?" + b.fields.Encode())
	case !b.multipart:
		return v.post(b.action.RequestURI(), b.fields)
	}
	var body bytes.Buffer
	parts := multipart.NewWriter(&body)
	for name, values := range b.fields {
		for _, value := range values {
			parts.WriteField(name, value)
		}
	}
	parts.Close()
	return v.send(http.MethodPost, b.action.RequestURI(), &body, "Content-Type", parts.FormDataContentType())
}
