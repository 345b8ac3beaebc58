package webui

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"mime"
	"mime/multipart"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"vcn/api"
)

// rollBody is a roll on its page.
type rollBody struct {
	api.Roll
	Removable bool         // the visitor has the right to remove it
	Refusal   *api.Problem // what its removal would get
}

// Ref is how the API names this version.
func (b rollBody) Ref() string { return b.Name + "@" + b.Version }

// rollRow is the newest version of a roll in the list.
type rollRow struct {
	api.Roll
	Older []string // versions, the newest first
}

// rollList is one kind of thing that a roll brings.
type rollList struct {
	Name  string
	Items []string
}

// Lists returns what a part has, without the kinds of which it has nothing.
func (rollBody) Lists(p api.RollPart) []rollList {
	return slices.DeleteFunc([]rollList{{"Packages", p.Packages},
		{"Packages on Debian 12", p.PackagesOn[api.OSDebian12]}, {"Packages on Debian 13", p.PackagesOn[api.OSDebian13]}, {"Kernel", strings.Fields(p.Kernel)}, {"Services", p.Services}, {"Masked services", p.Masked}, {"Files", p.Files},
		{"Scripts of the build", p.Scripts}, {"Scripts of the first boot", p.FirstRun}, {"Checks that it is ready", p.Ready}, {"Commands after a change", p.Reload},
		{"Kept when the frontend is renewed", p.Keep}},
		func(l rollList) bool { return len(l.Items) == 0 })
}

// packagesBody is a search for Debian packages.
type packagesBody struct {
	Search  string
	OS      string
	Found   []api.Package
	Problem *api.Problem
}

func (s *Server) rollRoutes(mux *http.ServeMux) {
	all := formPage[[]rollRow]{s, mux, "rolls", "rolls", titled[[]rollRow]("Rolls"), loadRolls}
	all.serve("/rolls")
	all.form("/rolls", addRoll)

	one := formPage[rollBody]{s, mux, "roll", "rolls", rollBody.Ref, loadRoll}
	one.serve("/rolls/{name}")
	one.form("/rolls/{name}/remove", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		return "/rolls", v.RemoveRoll(r.Context(), r.PathValue("name"))
	})

	formPage[packagesBody]{s, mux, "packages", "rolls", titled[packagesBody]("Packages"), searchPackages}.serve("/packages")
}

func loadRoll(r *http.Request, v *visit) (b rollBody, err error) {
	if b.Roll, err = v.Roll(r.Context(), r.PathValue("name")); err != nil {
		return b, err
	}
	b.Removable = b.MayRemove
	if b.Removable && r.Method == http.MethodGet { // after the form was sent, the page shows the real refusal
		b.Refusal = refusalOf(r.Context(), func(ctx context.Context) error { return v.RemoveRoll(ctx, b.Ref()) })
	}
	return b, nil
}

func loadRolls(r *http.Request, v *visit) (rows []rollRow, err error) {
	list, err := v.ListRolls(r.Context()) // by name and version
	for _, roll := range list {
		if n := len(rows) - 1; n >= 0 && rows[n].Name == roll.Name {
			rows[n] = rollRow{roll, slices.Insert(rows[n].Older, 0, rows[n].Version)}
		} else {
			rows = append(rows, rollRow{Roll: roll})
		}
	}
	return rows, err
}

func searchPackages(r *http.Request, v *visit) (b packagesBody, _ error) {
	b.OS = r.URL.Query().Get("os")
	if b.Search = strings.TrimSpace(r.URL.Query().Get("search")); b.Search != "" {
		var err error
		if b.Found, err = v.SearchPackages(r.Context(), b.OS, b.Search); err != nil {
			b.Problem = problemOf(err)
		}
	}
	return b, nil
}

func addRoll(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
	var files map[string][]*multipart.FileHeader
	if r.MultipartForm != nil {
		files = r.MultipartForm.File
	}
	var archive []byte
	var err error
	switch packed, folder := files["archive"], files["folder"]; {
	case len(packed) == 1 && len(folder) == 0:
		archive, err = readAll(packed[0])
	case len(packed) == 0 && len(folder) > 0:
		archive, err = packFolder(folder)
	default:
		err = api.Invalid("Choose either the folder of the roll or an archive of it.", nil)
	}
	if err != nil {
		return "", err
	}
	added, err := v.AddRoll(r.Context(), archive)
	return "/rolls/" + url.PathEscape(rollBody{Roll: added}.Ref()), err
}

// packFolder returns the files of an uploaded folder as the API takes them. The API checks names and sizes.
func packFolder(files []*multipart.FileHeader) ([]byte, error) {
	var out bytes.Buffer
	z := gzip.NewWriter(&out)
	t := tar.NewWriter(z)
	for _, f := range files {
		// Browsers send the path from the folder's own name on. Filename has only its last part.
		_, params, _ := mime.ParseMediaType(f.Header.Get("Content-Disposition"))
		_, name, below := strings.Cut(params["filename"], "/")
		if !below {
			name = f.Filename
		}
		if slices.Contains(strings.Split(name, "/"), ".git") {
			continue
		}
		text, err := readAll(f)
		if err == nil {
			err = t.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: name, Mode: 0o644, Size: int64(len(text))})
		}
		if err == nil {
			_, err = t.Write(text)
		}
		if err != nil {
			return nil, api.Invalid("The file "+f.Filename+" cannot be part of a roll: "+err.Error(), nil)
		}
	}
	err := errors.Join(t.Close(), z.Close())
	return out.Bytes(), err
}
