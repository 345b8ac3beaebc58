package treecopy

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// plant makes entries below dir: "d/" is a directory, "l->target" a link, and "f=text" a file.
func plant(t *testing.T, dir, entries string) string {
	t.Helper()
	for e := range strings.SplitSeq(entries, ", ") {
		name, target, link := strings.Cut(e, "->")
		name, text, file := strings.Cut(name, "=")
		name = dir + "/" + name
		err := os.MkdirAll(filepath.Dir(name), 0o755)
		if link {
			err = errors.Join(err, os.Symlink(target, name))
		} else if file {
			err = errors.Join(err, os.WriteFile(name, []byte(text), 0o644))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// tree lists the files and links below dir, as plant takes them.
func tree(t *testing.T, dir string) string {
	t.Helper()
	return strings.Join(treeEntries(t, dir), ", ")
}

func treeEntries(t *testing.T, dir string) (all []string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(p string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		if target, err := os.Readlink(p); err == nil {
			all = append(all, p[len(dir)+1:]+"->"+target)
			return nil
		}
		b, err := os.ReadFile(p)
		all = append(all, p[len(dir)+1:]+"="+string(b))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// run copies to or from a node whose home is a directory here, and whose login is talkative.
func run(t *testing.T, home string, c Copy) (complete bool, said string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", "-c", "echo welcome; "+c.Command())
	var stderr bytes.Buffer
	cmd.Env, cmd.Stderr = append(os.Environ(), "HOME="+home, "LC_ALL=C"), &stderr
	to, err1 := cmd.StdinPipe()
	from, err2 := cmd.StdoutPipe()
	if err := errors.Join(err1, err2, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	report, err := c.Run(from, to)
	to.Close()
	from.Close()
	if err = errors.Join(err, cmd.Wait()); err != nil {
		stderr.WriteString(err.Error())
	}
	return err == nil && report.Skipped == 0, stderr.String() + strings.Join(report.Faults, "\n")
}

const sources = `p/lib/a=1, p/lib64->lib, p/gone->/no/such, current->p/lib, it's a\n "b" $c=2, -x=3, fl->-x`

func TestBothDirectionsPlaceSourcesAlike(t *testing.T) {
	for _, c := range []struct{ from, to, before, want string }{
		{"p", ".", "", "p/gone->/no/such, p/lib/a=1, p/lib64->lib"},
		{"p/", "new", "", "new/gone->/no/such, new/lib/a=1, new/lib64->lib"},
		{"p", ".", "p/lib/a=old, p/lib64->old, p/mine=kept", "p/gone->/no/such, p/lib/a=1, p/lib64->lib, p/mine=kept"},
		{"p/lib/.", "d", "d/", "d/a=1"},
		{"current|fl", ".", "", "current/a=1, fl=3"},
		{`it's a\n "b" $c|-x`, "d", "d/", `d/-x=3, d/it's a\n "b" $c=2`},
		{"-x", "-y", "-y=old", "-y=3"},
		{"p/lib", "l", "d/, l->d", "d/lib/a=1, l->d"},
	} {
		for _, up := range []bool{true, false} {
			from, to := plant(t, t.TempDir(), sources), plant(t, t.TempDir(), c.before)
			names := strings.Split(c.from, "|")
			job, home := Copy(Download{Sources: names, Destination: to + "/" + c.to}), from
			if up {
				for i := range names {
					names[i] = from + "/" + names[i]
				}
				job, home = Upload{Sources: names, Destination: c.to}, to
			}
			if ok, said := run(t, home, job); !ok || tree(t, to) != c.want {
				t.Errorf("%T of %s to %s gives %s, want %s\n%s", job, c.from, c.to, tree(t, to), c.want, said)
			}
		}
	}
}

func TestDownloadExpandsWildcardsAndNamesMissingSources(t *testing.T) {
	home, to := plant(t, t.TempDir(), "a b.txt=1, c.txt=2, .d.txt=3, [x]=4, x=5"), t.TempDir()
	ok, said := run(t, home, Download{Sources: []string{"nosuch", "~/*.txt", "[x]"}, Destination: to})
	if got := tree(t, to); ok || got != "[x]=4, a b.txt=1, c.txt=2" || !strings.Contains(said, "nosuch: No such file") {
		t.Errorf("complete %v with %s: %s", ok, got, said)
	}
	if ok, said := run(t, home, Download{Sources: []string{"*.txt"}, Destination: to + "/one"}); ok || !strings.Contains(said, "is not a directory") {
		t.Errorf("two files into one: %s", said)
	}
}

func TestUploadWantsADirectoryThatExists(t *testing.T) {
	from, home := plant(t, t.TempDir(), "a=1, b=2"), t.TempDir()
	for _, u := range []Upload{
		{Sources: []string{from + "/a", from + "/b"}, Destination: "d"},
		{Sources: []string{from + "/a"}, Destination: "d/"},
		{Sources: []string{from + "/a"}, Destination: "d/a"},
	} {
		if ok, said := run(t, home, u); ok || tree(t, home) != "" || !strings.Contains(said, "no such directory") {
			t.Errorf("%v: %s", u, said)
		}
	}
}

func TestTimesArePreservedOnlyOnRequest(t *testing.T) {
	from, then := plant(t, t.TempDir(), "d/a=1"), time.Date(2020, 1, 2, 3, 4, 5, 0, time.UTC)
	if err := errors.Join(os.Chmod(from+"/d/a", 0o700), os.Chtimes(from+"/d/a", then, then)); err != nil {
		t.Fatal(err)
	}
	for _, keep := range []bool{true, false} {
		up, down := t.TempDir(), t.TempDir()
		run(t, up, Upload{Sources: []string{from + "/d"}, Preserve: keep})
		run(t, from, Download{Sources: []string{"d"}, Destination: down, Preserve: keep})
		for _, dir := range []string{up, down} {
			if st, err := os.Stat(dir + "/d/a"); err != nil || st.Mode() != 0o700 || st.ModTime().Equal(then) != keep {
				t.Errorf("preserve %v: %v, %v", keep, st, err)
			}
		}
	}
}

// sends returns the output of a node that lists one match with these entries, as plant takes them, and sends its files.
func sends(t *testing.T, name, entries string) []byte {
	list, archive := []byte(greeting+"/home\x001\x00"+name+"\x00"), new(bytes.Buffer)
	w := tar.NewWriter(archive)
	for i, e := range strings.Split(entries, ", ") {
		if file, text, isFile := strings.Cut(e, "="); isFile {
			list = appendEntry(list, file, stamp{Size: int64(len(text)), Mode: 0o644})
			if i > 0 {
				file = name + "/" + file
			}
			if err := w.WriteHeader(&tar.Header{Name: file, Size: int64(len(text))}); err != nil {
				t.Fatal(err)
			}
			_, _ = w.Write([]byte(text)) // Close fails if this does
		} else if link, target, isLink := strings.Cut(e, "->"); isLink {
			list = appendEntry(list, link, stamp{Mode: fs.ModeSymlink, Link: target})
		} else {
			list = appendEntry(list, e, stamp{Mode: fs.ModeDir | 0o755})
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	const done = doneWord + "0\x00"
	return []byte(string(list) + "\x00" + done + archive.String() + done)
}

func TestNodeCannotWriteOutsideTheCopy(t *testing.T) {
	for _, c := range []struct{ name, before, match, entries string }{
		{"through its link", "", "p", "./, l->../mine, l/key=theirs"},
		{"through its link, as a directory", "", "p", "./, l->../mine, l/, l/key=theirs"},
		{"through a directory that became a link", "", "p", "./, l/, l->../mine, l/key=theirs"},
		{"over its link", "", "p", "./, l->../mine/key, l=theirs"},
		{"through the link of an earlier copy", "p/l->../mine", "p", "./, l/, l/key=theirs"},
		{"through a link in the source's place", "p->mine", "p", "./, key=theirs"},
		{"over a link in the source's place", "p->mine/key", "p", "p=theirs"},
		{"a link as the source", "", "p", "p->mine, key=theirs"},
		{"upwards", "", "p", "./, ../mine/key=theirs"},
		{"beside a file", "", "p", "p=1, mine/, mine/key=theirs"},
		{"another name", "", "mine", "./, key=theirs"},
		{"the destination itself", "", "p/..", "./, mine/, mine/key=theirs"},
	} {
		to := plant(t, plant(t, t.TempDir(), "mine/key=own"), c.before)
		report, err := Download{Sources: []string{"p"}, Destination: to}.Run(bytes.NewReader(sends(t, c.match, c.entries)), io.Discard)
		if got := tree(t, to+"/mine"); got != "key=own" {
			t.Errorf("%s: %s", c.name, got)
		}
		if err == nil && report.Skipped == 0 && !strings.HasPrefix(c.name, "over") {
			t.Errorf("%s: the copy is called complete", c.name)
		}
	}
	if asked("*", ".profile") || !asked("[!a]*", "b") {
		t.Error("wildcards do not match as the shell's do")
	}
}

func TestCutOffDownloadLeavesNoPartOfAFile(t *testing.T) {
	to := plant(t, t.TempDir(), "p/b=old")
	whole := sends(t, "p", "./, a=1, b="+strings.Repeat("x", 2000))
	_, err := Download{Sources: []string{"p"}, Destination: to}.Run(bytes.NewReader(whole[:len(whole)-2000]), io.Discard)
	if got := tree(t, to); !errors.Is(err, ErrCutOff) || got != "p/a=1, p/b=old" {
		t.Errorf("%v, with %s", err, got)
	}
}
