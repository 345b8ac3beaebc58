package treecopy

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"testing"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// copyBetween copies sources below the directory from to a destination below the directory to.
func copyBetween(t *testing.T, up bool, from, to string, preserve bool, destination string, sources ...string) (complete bool, said string) {
	t.Helper()
	if !up {
		return run(t, from, Download{Sources: sources, Destination: to + "/" + destination, Preserve: preserve})
	}
	var here []string
	for _, source := range sources {
		here = append(here, from+"/"+source)
	}
	return run(t, to, Upload{Sources: here, Destination: destination, Preserve: preserve})
}

func wantMode(t *testing.T, name string, want fs.FileMode) {
	t.Helper()
	info, err := os.Stat(name)
	must(t, err)
	if info.Mode() != want {
		t.Errorf("%s has the mode %v, want %v", name, info.Mode(), want)
	}
}

func TestNoSourceOverwritesAnother(t *testing.T) {
	for _, c := range []struct{ sources, want, leftOut string }{
		{"run1/out/result run2/out/result", "result=1", "run2/out/result"},
		{"run1/out run2/out", "out/log=2, out/result=1", "run2/out/result"},
		{"run1/out run1/out", "out/result=1", ""},
	} {
		for _, up := range []bool{true, false} {
			from, to := plant(t, t.TempDir(), "run1/out/result=1, run2/out/result=2, run2/out/log=2"), t.TempDir()
			ok, said := copyBetween(t, up, from, to, false, ".", strings.Fields(c.sources)...)
			if got := tree(t, to); got != c.want || ok != (c.leftOut == "") || !strings.Contains(said, c.leftOut) {
				t.Errorf("up %v, %s: %s, complete %v: %s", up, c.sources, got, ok, said)
			}
		}
	}
}

func TestAnUploadDoesNotOverwriteItsOwnFileThroughALink(t *testing.T) {
	from, to := plant(t, t.TempDir(), "p/a=1, p/b=2"), plant(t, t.TempDir(), "p/a->b, p/b=old")
	if ok, said := copyBetween(t, true, from, to, false, ".", "p"); ok || tree(t, to) != "p/a->b, p/b=2" || !strings.Contains(said, "p/a: ") {
		t.Errorf("%s, complete %v: %s", tree(t, to), ok, said)
	}
}

func TestPreservingLeavesTheDestinationAndSetgidBitsAlone(t *testing.T) {
	for _, up := range []bool{true, false} {
		from, to := plant(t, t.TempDir(), "p/team/a=1"), plant(t, t.TempDir(), "team/")
		must(t, os.Chmod(from+"/p", 0o777), os.Chmod(from+"/p/team", 0o750), os.Chmod(to, 0o700), os.Chmod(to+"/team", fs.ModeSetgid|0o775))
		if ok, said := copyBetween(t, up, from, to, true, ".", "p/."); !ok {
			t.Error(said)
		}
		wantMode(t, to, fs.ModeDir|0o700)
		wantMode(t, to+"/team", fs.ModeDir|fs.ModeSetgid|0o750)
	}
}

func TestAnUploadToASharedDirectoryIsWritableForItsGroup(t *testing.T) {
	for umask, want := range map[int]struct{ dir, file fs.FileMode }{0o002: {0o775, 0o664}, 0o077: {0o700, 0o600}} {
		from, to := plant(t, t.TempDir(), "p/sub/notes=1, p/secret=2, p/raw=3"), t.TempDir()
		must(t, os.Chmod(from+"/p/sub", 0o755), os.Chmod(from+"/p/sub/notes", 0o644), os.Chmod(from+"/p/secret", 0o600), os.Chmod(from+"/p/raw", 0o444))
		must(t, os.Chmod(to, fs.ModeSetgid|0o775))
		upload := Upload{Sources: []string{from + "/p"}, Destination: to}
		if ok, said := run(t, to, withUmask{upload, umask}); !ok {
			t.Error(said)
		}
		wantMode(t, to+"/p/sub", fs.ModeDir|fs.ModeSetgid|want.dir)
		wantMode(t, to+"/p/sub/notes", want.file)
		wantMode(t, to+"/p/secret", 0o600)
		wantMode(t, to+"/p/raw", want.file&0o444)
	}
}

// withUmask is an Upload to an account that has another umask.
type withUmask struct {
	Upload
	umask int
}

func (u withUmask) Command() string { return fmt.Sprintf("umask %o; %s", u.umask, u.Upload.Command()) }

// windowsUpload is an Upload from a machine on which each file has the mode 666.
type windowsUpload struct{ Upload }

func (u windowsUpload) Run(from io.Reader, to io.Writer) (Report, error) {
	return u.runFrom(false, from, to)
}

func TestAnUploadFromWindowsKeepsTheModeOfAScript(t *testing.T) {
	for _, preserve := range []bool{true, false} {
		from, to := plant(t, t.TempDir(), "p/fit.sh=new"), plant(t, t.TempDir(), "p/fit.sh=old")
		must(t, os.Chmod(from+"/p", 0o777), os.Chmod(from+"/p/fit.sh", 0o666), os.Chmod(to+"/p", 0o700), os.Chmod(to+"/p/fit.sh", 0o755))
		if ok, said := run(t, to, windowsUpload{Upload{Sources: []string{from + "/p"}, Preserve: preserve}}); !ok || tree(t, to) != "p/fit.sh=new" {
			t.Errorf("%s: %s", tree(t, to), said)
		}
		wantMode(t, to+"/p", fs.ModeDir|0o700)
		wantMode(t, to+"/p/fit.sh", 0o755)
	}
}

// wrap puts a script in the place of a program of the node. The script finds the real program in $real.
func wrap(t *testing.T, program, script string) {
	real, err := exec.LookPath(program)
	dir := t.TempDir()
	must(t, err, os.WriteFile(dir+"/"+program, []byte("#!/bin/sh\nreal="+real+"\n"+script), 0o755))
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
}

func TestAFileThatShrinksDuringADownloadIsReported(t *testing.T) {
	from, to := plant(t, t.TempDir(), "p/log=long, p/other=1"), plant(t, t.TempDir(), "p/log=old")
	wrap(t, "tar", `$real "$@"; true >p/log; exit 1`)
	if ok, said := copyBetween(t, false, from, to, false, ".", "p"); ok || tree(t, to) != "p/log=old, p/other=1" || !strings.Contains(said, "p/log: it has changed") {
		t.Errorf("%s, complete %v: %s", tree(t, to), ok, said)
	}
}

func TestAnUploadReplacesNothingIfTheNodeCannotSync(t *testing.T) {
	from := plant(t, t.TempDir(), "p/small=new, p/large="+strings.Repeat("x", resumableBytesMin))
	to := plant(t, t.TempDir(), "p/small=old, p/large=old")
	wrap(t, "sync", "exit 1")
	if ok, said := copyBetween(t, true, from, to, false, ".", "p"); ok || !strings.HasSuffix(tree(t, to+"/p"), "=, large=old, small=old") {
		t.Errorf("%.200s, complete %v: %s", tree(t, to+"/p"), ok, said)
	}
}
