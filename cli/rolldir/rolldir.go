package rolldir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"vcn/api"
	"vcn/internal/yamltree"
	"vcn/rolls"
)

// Roll is a directory without faults.
type Roll struct {
	Name        string `json:"name"`
	Version     string `json:"version"`
	Description string `json:"description"`
	Digest      string `json:"digest"`
	// Untried says why the roll was not tried together with others; empty if it was.
	Untried string `json:"untried,omitempty"`
	// Notes name what is right, but likely not meant.
	Notes   []string `json:"notes,omitempty"`
	Archive []byte   `json:"-"`
}

// Read reads and checks the roll in a directory. The error is an *api.Problem.
func Read(dir string) (Roll, error) {
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return Roll{}, api.Invalid("there is no roll", []api.FieldError{{Field: "DIR", Value: dir, Want: "a directory with a roll.yaml"}})
	}
	fsys := os.DirFS(dir)
	r, err := rolls.Load(fsys, ".")
	if err != nil {
		return Roll{}, problem(dir, err)
	}
	out := Roll{Name: r.Name, Version: r.Version, Description: r.Description, Digest: r.Digest(), Notes: r.Notes()}
	if text, err := fs.ReadFile(fsys, "roll.yaml"); err == nil && yamltree.HasSecondDocument(text) {
		out.Notes = append(out.Notes, "roll.yaml has more than one YAML document: what follows the line --- is not read.")
	}
	builtin, err := rolls.Builtin()
	if err != nil {
		return Roll{}, fmt.Errorf("read built-in rolls: %w", err)
	}
	if missing := builtin.Missing(r); len(missing) > 0 {
		out.Untried = "it requires " + strings.Join(missing, ", ") + ", which does not come with vcn"
	} else if err := builtin.Try(r); err != nil {
		return Roll{}, problem(dir, err)
	}
	if out.Archive, err = rolls.Pack(fsys, "."); err != nil {
		return Roll{}, problem(dir, err)
	}
	return out, nil
}

// problem tells what an error of package rolls says, fault by fault.
func problem(dir string, err error) error {
	what := "invalid roll in " + dir
	if errors.Is(err, fs.ErrNotExist) {
		return api.Invalid(what, []api.FieldError{{Field: "roll.yaml", Want: "this file in the directory"}})
	}
	var out []api.FieldError
	for _, f := range rolls.Faults(err) {
		out = append(out, api.FieldError{Field: f.Place(), Value: f.Value, Want: f.Want})
	}
	p := api.Invalid(what, out)
	p.Next = "docs/reference/rolls.md describes the fields."
	if len(out) == 0 {
		text := err.Error()
		for _, doing := range []string{"load roll .: ", "pack roll .: ", "resolve rolls: "} {
			text = strings.TrimPrefix(text, doing)
		}
		p.Detail, p.Next = what+": "+text, ""
	}
	if errors.Is(err, rolls.ErrTooLarge) {
		p.Next = "Put large things into a Debian package, and name it under packages."
	}
	return p
}
