package webui

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/wording"
)

// shownField is the hidden field in which a form sends back the values that it was filled with.
const shownField = "shown"

// keepUntouched gives each field that the visitor has left alone its present value. Otherwise a page that
// was open for a while would undo the changes of others. It refuses a field that both have changed.
func keepUntouched(form, now url.Values) error {
	if !form.Has(shownField) {
		return nil
	}
	shown, _ := url.ParseQuery(form.Get(shownField))
	form.Set(shownField, now.Encode())                                                           // for another try of client.Update
	same := func(a, b string) bool { return slices.Equal(strings.Fields(a), strings.Fields(b)) } // browsers change line breaks
	var both []string
	for _, field := range slices.Sorted(maps.Keys(now)) {
		switch typed, was, is := form.Get(field), shown.Get(field), now.Get(field); {
		case same(typed, was):
			form.Set(field, is)
		case !same(is, was) && !same(is, typed):
			both = append(both, fmt.Sprintf("“%s” has become “%s”", cmp.Or(was, "none"), cmp.Or(is, "none")))
		}
	}
	if len(both) > 0 {
		return (&api.Problem{Status: http.StatusConflict, Code: api.CodeConflict, Detail: "somebody else has changed the same field meanwhile, so nothing was saved",
			Reasons: both}).Advise(wording.Do("send the form again to replace that"))
	}
	return nil
}
