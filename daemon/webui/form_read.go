package webui

import (
	"errors"
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"vcn/api"
)

const (
	// formBytesMax bounds a form with its files. Lists of people and rolls are the largest.
	formBytesMax = 2 << 20
	// openFormBytesMax is the most that a page reads from a visitor who is not logged in. The largest such form has
	// an ssh key.
	openFormBytesMax = 16 << 10
	// fieldsBytesMax bounds the fields of a form together, except files and listFields.
	fieldsBytesMax = 64 << 10
)

// listFields grow with the number of people, files or hosts.
var listFields = []string{"people", "chosen", "host"}

// formStream is the body of a request for a page. Routes that pass a file on have other bodies, which
// admit leaves unread.
type formStream struct {
	io.ReadCloser
	bytesMax int64
}

// limitForm marks the body of a request as a form of at most bytesMax bytes.
func limitForm(w http.ResponseWriter, r *http.Request, bytesMax int64) {
	r.Body = formStream{http.MaxBytesReader(w, r.Body, bytesMax), bytesMax}
}

// parseForm parses the form of a request, and refuses one that is too large. Handlers call it through admit
// or withoutLogin.
func parseForm(r *http.Request) error {
	body := r.Body.(formStream)
	err := r.ParseForm()
	if err == nil {
		err = r.ParseMultipartForm(body.bytesMax)
	}
	if r.Method == http.MethodPost && err != nil && !errors.Is(err, http.ErrNotMultipart) {
		return formTooLarge("The form could not be read: "+err.Error()+".", fmt.Sprintf("This form has at most %s with its files.", api.Quantity(body.bytesMax))+adviceForLargeFiles(r))
	}
	size := 0
	for name, values := range r.Form {
		if slices.Contains(listFields, name) {
			continue
		}
		for _, v := range values {
			size += len(name) + len(v)
		}
	}
	if size > fieldsBytesMax {
		return formTooLarge(fmt.Sprintf("The fields of the form have %d bytes.", size),
			fmt.Sprintf("Shorten them to %s together. Files and lists of people do not count.", api.Quantity(fieldsBytesMax)))
	}
	return nil
}

// adviceForLargeFiles returns a sentence on how to make the files of a form smaller, if there is one.
func adviceForLargeFiles(r *http.Request) string {
	switch section, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/"); section {
	case "reserve", "courses":
		return " Save a larger workbook as CSV."
	case "rolls":
		return " A roll has at most 1 MiB when it is compressed. Put large things into a Debian package."
	}
	return ""
}

func formTooLarge(detail, next string) *api.Problem {
	return &api.Problem{Status: http.StatusRequestEntityTooLarge, Code: api.CodeTooLarge, Detail: detail, Next: next}
}

// withoutLogin serves a form that anybody may send, and that therefore must be small.
func (s *Server) withoutLogin(h http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		limitForm(w, r, openFormBytesMax)
		if err := parseForm(r); err != nil {
			s.showError(w, r, nil, err)
			return
		}
		h(w, r)
	}
}

// firstFields returns the fields at the beginning of a form whose sender is not logged in. It leaves the rest unread.
func firstFields(r *http.Request) url.Values {
	head := io.LimitReader(r.Body, openFormBytesMax)
	_, params, _ := mime.ParseMediaType(r.Header.Get("Content-Type")) // a wrong type has no boundary
	if params["boundary"] == "" {
		text, _ := io.ReadAll(head)
		fields, _ := url.ParseQuery(string(text)) // the last field may be cut off
		return fields
	}
	fields := url.Values{}
	for parts := multipart.NewReader(head, params["boundary"]); ; {
		part, err := parts.NextPart()
		if err != nil {
			return fields
		}
		value, _ := io.ReadAll(part) // the next part repeats the error
		fields.Add(part.FormName(), string(value))
	}
}
