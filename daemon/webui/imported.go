package webui

import (
	"io"
	"net/http"
	"net/url"
	"time"

	"vcn/api"
)

// importFieldBytesMax bounds each field that comes before the file, and importFieldsMax their number.
const (
	importFieldBytesMax = 200
	importFieldsMax     = 4
)

// importForm streams the file of the form to the API. The other fields come before it.
func importForm(w http.ResponseWriter, r *http.Request, v *visit) (string, error) {
	r.PostForm = url.Values{} // shown again after a refusal
	noFile := wrongForm("No file was chosen.", "Choose the file of a cloud image, raw or qcow2.")
	ctl := http.NewResponseController(w)
	defer ctl.SetReadDeadline(time.Time{})
	_ = ctl.SetReadDeadline(time.Now().Add(partHeadTimeMax)) // not every connection has one
	parts, err := r.MultipartReader()
	if err != nil {
		return "", noFile
	}
	for range importFieldsMax {
		part, err := parts.NextPart()
		if err != nil {
			break
		}
		if part.FileName() == "" {
			value, _ := io.ReadAll(io.LimitReader(part, importFieldBytesMax)) // a form that is cut off has no next part
			r.PostForm.Set(part.FormName(), string(value))
			continue
		}
		req := importOf(r.PostForm, v)
		if errs := req.Validate(); len(errs) > 0 {
			return "", api.Invalid("", errs)
		}
		_, err = v.ImportImage(r.Context(), req, steadyReader{ctl, part}, -1)
		return "/images", err
	}
	return "", noFile
}

func removeImageForm(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
	if err := r.ParseForm(); err != nil {
		return "", wrongForm("The form could not be read.", "Send it again.")
	}
	req := importOf(r.PostForm, v)
	if typedIn(r, "sure") != req.Name {
		return "", notTyped(req.Name)
	}
	return "/images", v.RemoveImage(r.Context(), req)
}

// importOf returns the image that a form names. An operator who names no project means all.
func importOf(form url.Values, v *visit) api.ImageImport {
	project := form.Get("project")
	return api.ImageImport{Name: form.Get("name"), Project: project, All: project == "" && v.Operator()}
}

// steadyReader reads a body of any length, as long as the browser goes on sending.
type steadyReader struct {
	ctl *http.ResponseController
	r   io.Reader
}

func (s steadyReader) Read(b []byte) (int, error) {
	if s.ctl.SetReadDeadline(time.Now().Add(partHeadTimeMax)) == nil {
		defer s.ctl.SetReadDeadline(time.Time{})
	}
	return s.r.Read(b)
}
