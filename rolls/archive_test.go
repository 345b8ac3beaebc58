package rolls

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"strings"
	"testing"
	"testing/fstest"
)

func TestAnArchiveHoldsTheWholeRoll(t *testing.T) {
	fsys := dir(slurmYAML, slurmFiles)
	fsys["r/.git/HEAD"] = &fstest.MapFile{Data: []byte("ref: refs/heads/main\n")}
	r, err := Load(fsys, "r")
	if err != nil {
		t.Fatal(err)
	}
	a, err := Pack(fsys, "r")
	if err != nil {
		t.Fatal(err)
	}
	b, err := Pack(dir(slurmYAML, slurmFiles), "r")
	if err != nil || !bytes.Equal(a, b) {
		t.Errorf("two archives of the same files differ (%v)", err)
	}
	for name, open := range map[string]func([]byte) (*Roll, error){"LoadArchive": LoadArchive, "OpenArchive": OpenArchive} {
		got, err := open(a)
		if err != nil {
			t.Fatal(err)
		}
		if got.Digest() != r.Digest() || got.ID() != "slurm@22.5" {
			t.Errorf("%s gives %s with digest %s, want that of the directory, %s", name, got.ID(), got.Digest(), r.Digest())
		}
	}
}

func TestBadArchivesAreRefused(t *testing.T) {
	pack := func(h ...tar.Header) []byte {
		var out bytes.Buffer
		z := gzip.NewWriter(&out)
		w := tar.NewWriter(z)
		for _, h := range h {
			if err := w.WriteHeader(&h); err != nil {
				t.Fatal(err)
			}
			if _, err := w.Write(make([]byte, h.Size)); err != nil {
				t.Fatal(err)
			}
		}
		if err := errors.Join(w.Close(), z.Close()); err != nil {
			t.Fatal(err)
		}
		return out.Bytes()
	}
	reg := func(name string, size int64) tar.Header {
		return tar.Header{Typeflag: tar.TypeReg, Name: name, Size: size, Mode: 0o644}
	}
	var many []tar.Header
	for i := range RollBytesMax/FileBytesMax + 1 {
		many = append(many, reg(strings.Repeat("x", i+1), FileBytesMax))
	}
	whole := pack(reg("a", 1000))
	for name, c := range map[string]struct {
		archive []byte
		want    error
		says    string
	}{
		"no gzip":         {[]byte("name: render"), ErrInvalid, "compressed with gzip"},
		"cut off":         {whole[:len(whole)/2], ErrInvalid, "EOF"},
		"no roll.yaml":    {whole, ErrInvalid, "no roll.yaml"},
		"above":           {pack(reg("../roll.yaml", 1)), ErrInvalid, "below the roll's directory"},
		"absolute":        {pack(reg("/roll.yaml", 1)), ErrInvalid, "below the roll's directory"},
		"link":            {pack(tar.Header{Typeflag: tar.TypeSymlink, Name: "roll.yaml", Linkname: "/etc/passwd"}), ErrInvalid, "a regular file"},
		"twice":           {pack(reg("a", 1), reg("./a", 1)), ErrInvalid, "once"},
		"large file":      {pack(reg("a", FileBytesMax+1)), ErrTooLarge, "a has more"},
		"large roll.yaml": {pack(reg("roll.yaml", RollFileBytesMax+1)), ErrTooLarge, "roll.yaml has more"},
		"much in all":     {pack(many...), ErrTooLarge, "all files more"},
		"large itself":    {make([]byte, ArchiveBytesMax+1), ErrTooLarge, "archive of"},
	} {
		if _, err := LoadArchive(c.archive); !errors.Is(err, c.want) || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: error is %v, want %v that says %q", name, err, c.want, c.says)
		}
	}
}

func TestWithPutsVersionsSideBySide(t *testing.T) {
	c := catalog(t, simple("a", "1"), simple("a", "3"))
	two, other := simple("a", "2"), simple("a", "3")
	d := c.With(two, other)
	for ref, want := range map[string]*Roll{"a@2": two, "a@3": other, "a": other} {
		if got, err := d.Get(ref); err != nil || got != want {
			t.Errorf("%s is %v (%v)", ref, got, err)
		}
	}
	if got, err := c.Get("a@3"); err != nil || got == other || len(c.Rolls()) != 2 {
		t.Errorf("the catalog itself has changed: %v, %v", got, err)
	}
}

func TestTryFindsWhatARollAloneDoesNotTell(t *testing.T) {
	c := realish(t)
	seed := func(more string) string { return minimal + "    seed: [{path: /etc/x, source: x}]\n" + more }
	for name, try := range map[string]struct{ yaml, x, says string }{
		"right":             {seed(""), "{{.Frontend.Name}}{{range .Users}}{{.Name}}{{end}}", ""},
		"unknown field":     {seed(""), "a\n{{.Frontend.Nam}}", `x: ".Frontend.Nam": want one of .Name .Role .Appliance .Group .CPUs .MemoryMiB .DiskMiB .Private .Public .Successor .Devices .Topology .Extra .End instead of .Nam (line 2)`},
		"ready":             {seed("    ready: ['test {{.Nodes.None}}']\n"), "", `ready: ".Nodes.None": want {{range}} or index`},
		"data inside range": {seed(""), "{{range .Workers}}{{.Cluster.Name}}{{end}}", "write $.Cluster"},
		"no public card":    {seed(""), "{{.Node.Public.Address}}", "want {{with …}} around"},
		"no user":           {seed(""), "{{.User.Name}}", "want forEach: user"},
		"a wrong argument":  {seed(""), "{{ip .Node.Private}}", "want arguments of the kinds"},
		"same file":         {minimal + "    seed: [{path: /etc/hosts, source: x}]\n", "", "base and mini both write /etc/hosts"},
		"unknown roll":      {"requires: [nosuch]\n" + seed(""), "", "unknown roll"},
		"own appliance":     {seed("  gpu:\n    seed: [{path: /etc/y, source: x}]\n"), "{{if eq .Node.Role \"worker\"}}{{.Nothing}}{{end}}", "Nothing"},
		"secret of other":   {"requires: [slurm]\n" + seed(""), `{{hex (secret "slurm/munge")}}`, ""},
	} {
		err := c.Try(mustLoad(t, try.yaml, map[string]string{"x": try.x}))
		if (err == nil) != (try.says == "") || err != nil && !strings.Contains(err.Error(), try.says) {
			t.Errorf("%s: error is %v, want %q", name, err, try.says)
		}
	}
}
