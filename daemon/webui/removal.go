package webui

import (
	"bytes"
	"cmp"
	"compress/flate"
	"encoding/base64"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"time"

	"vcn/api"
)

// The API tells what a person leaves behind only in its answer to the removal. A cookie carries that answer over the
// redirect, so that a reload shows the same list on any host, and removes nobody again.
const (
	removalPath       = "/removal"
	removalCookie     = "__Host-vcn-removal"
	removalCookieLife = 15 * time.Minute
	// removalCookieBytesMax leaves room for the name within the 4096 bytes that browsers keep.
	removalCookieBytesMax = 4000
	removalBytesMax       = 1 << 20 // unpacked
)

// removalReport is the page after a person has lost a role or was removed from the site, and after a volume was erased.
type removalReport struct {
	Token          string // id of the token that may see it
	Section        string // of the menu; empty: projects
	Heading, Lead  string
	EndedTitle     string // empty: Ended
	Ended          []string
	Left           []api.Text
	Omitted        int    // lines for which the cookie had no room
	Command        string // lists them
	Projects       []string
	Back, BackText string
}

// removalBody is the report with the projects in which former members own something now.
type removalBody struct {
	removalReport
	WithOrphans []string
}

func (s *Server) showRemoval(w http.ResponseWriter, r *http.Request, v *visit) error {
	report, err := unpackRemoval(cookieValue(r, removalCookie))
	if err != nil || report.Token != v.Token.ID {
		return &api.Problem{Status: http.StatusNotFound, Code: api.CodeNotFound, Detail: "The result of a removal is shown only for a short time.",
			Next: "The page of a project shows its managers what former members still own."}
	}
	b := removalBody{removalReport: report}
	if slices.ContainsFunc(report.Projects, v.Manages) {
		orphans, err := v.Orphans(r.Context(), "")
		if err != nil {
			return err
		}
		b.WithOrphans = slices.DeleteFunc(report.Projects, func(project string) bool {
			return !slices.ContainsFunc(orphans, func(o api.Orphan) bool { return o.Project == project })
		})
	}
	return s.show(w, v, "removal", report.Heading, cmp.Or(report.Section, "projects"), b)
}

// leadToRemoval leads to the page of a report.
func leadToRemoval(w http.ResponseWriter, r *http.Request, v *visit, report removalReport) error {
	report.Token = v.Token.ID
	packed, err := report.pack()
	for err == nil && len(packed) > removalCookieBytesMax && report.shorten() {
		packed, err = report.pack()
	}
	if err != nil {
		return err
	}
	setCookie(w, removalCookie, packed, removalCookieLife)
	http.Redirect(w, r, removalPath, http.StatusSeeOther)
	return nil
}

// shorten omits the last quarter of the longer list. It returns false if both lists are empty.
func (r *removalReport) shorten() bool {
	before := len(r.Ended) + len(r.Left)
	if len(r.Ended) >= len(r.Left) {
		r.Ended = r.Ended[:len(r.Ended)*3/4]
	} else {
		r.Left = r.Left[:len(r.Left)*3/4]
	}
	r.Omitted += before - len(r.Ended) - len(r.Left)
	return before > 0
}

func (r removalReport) pack() (string, error) {
	var packed bytes.Buffer
	w, _ := flate.NewWriter(&packed, flate.BestCompression) // only a bad level is an error
	if err := json.NewEncoder(w).Encode(r); err != nil {
		return "", err
	}
	err := w.Close()
	return base64.RawURLEncoding.EncodeToString(packed.Bytes()), err
}

func unpackRemoval(cookie string) (r removalReport, err error) {
	packed, err := base64.RawURLEncoding.DecodeString(cookie)
	if err != nil {
		return r, err
	}
	err = json.NewDecoder(io.LimitReader(flate.NewReader(bytes.NewReader(packed)), removalBytesMax)).Decode(&r)
	return r, err
}

// leftTexts returns the texts of what a person leaves.
func leftTexts(all []api.Leftover) (texts []api.Text) {
	for _, l := range all {
		texts = append(texts, api.TextOf(l.Text, l.Parts))
	}
	return texts
}
