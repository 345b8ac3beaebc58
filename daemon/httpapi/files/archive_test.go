package files

import (
	"archive/zip"
	"bytes"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"vcn/api"
)

type pipes struct {
	io.Reader
	io.WriteCloser
}

// collected runs a script among the homes, and collects their folder w. thawed runs when writes go on.
// It returns the archive's files, and the calls of the stand-ins that freeze and thaw.
func collected(t *testing.T, script, thawed string, accounts ...string) (files map[string]string, report, calls string) {
	t.Parallel()
	homes := t.TempDir()
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", `mkdir -p bin teacher ann/w
for p in fsfreeze systemd-run systemctl; do
	printf '#!/bin/sh\ncd; echo %s $1 >>calls; [ $1 != --unfreeze ] || eval "$THAWED"' $p >bin/$p; chmod +x bin/$p
done
`+script+"\ncd ~/teacher; exec perl -")
	cmd.Dir, cmd.Stderr = homes, t.Output()
	cmd.Env = []string{"HOME=" + homes, "PATH=" + homes + "/bin:/usr/bin:/bin", "TMPDIR=/dev/shm", "THAWED=" + thawed}
	in, err1 := cmd.StdinPipe()
	out, err2 := cmd.StdoutPipe()
	var b bytes.Buffer
	a := Archive{Folder: "w", Accounts: accounts, Zone: time.UTC}
	if err := errors.Join(err1, err2, cmd.Start(), a.Write(pipes{out, in}, in.Close, func() io.Writer { return &b }), cmd.Wait()); err != nil {
		t.Fatal(err)
	}
	z, err := zip.NewReader(bytes.NewReader(b.Bytes()), int64(b.Len()))
	if err != nil {
		t.Fatal(err)
	}
	files = map[string]string{}
	for _, f := range z.File {
		content, _ := fs.ReadFile(z, f.Name) // a folder has none
		files[f.Name] = string(content)
	}
	report = files[api.ArchiveReport]
	delete(files, api.ArchiveReport)
	log, _ := os.ReadFile(homes + "/calls")
	return files, report, string(log)
}

func TestACollectionIsAsAtItsInstant(t *testing.T) {
	files, _, calls := collected(t, "cd ann/w; echo old | tee a >b; seq 400000 >long", "cd ann/w; echo new | tee a long >c; rm b", "ann")
	if len(files) != 4 || files["ann/a"] != "old\n" || files["ann/b"] != "old\n" || !strings.HasSuffix(files["ann/long"], "\n400000\n") {
		t.Errorf("the archive has %.20q", files)
	}
	if calls != "systemd-run --quiet\nfsfreeze --freeze\nfsfreeze --unfreeze\nsystemctl --quiet\n" {
		t.Errorf("the calls are %q", calls)
	}
}

func TestWithoutRoomALaterChangeIsNamedAndNotCollected(t *testing.T) {
	files, report, _ := collected(t, "ln -s /bin/true bin/df; mkdir ann/w/d; echo top >teacher/c; cd ann/w; echo old | tee a b >d/c",
		"cd ann/w; echo new >a; touch -r b a; rm -r d; ln -s ~/teacher d", "ann")
	if !maps.Equal(files, map[string]string{"ann/": "", "ann/b": "old\n", "ann/d/": ""}) || strings.Count(report, omissions["changed"]) != 2 {
		t.Errorf("the archive has %q, and says %s", files, report)
	}
}

func TestOddFilesAreNamedAndStopNothing(t *testing.T) {
	files, report, _ := collected(t, `mkdir bob cy; echo secret >teacher/key; ln -s ../teacher bob/w; cd ann/w
ln -s ~/teacher/key link; mkfifo pipe; truncate -s 1T sparse; : >empty; echo x >'a
b '; ln ~/teacher/key hard; chown 4242 hard || rm hard`, "", "ann", "bob", "cy", "dee")
	if !maps.Equal(files, map[string]string{"ann/": "", "ann/empty": "", "ann/a_b_": "x\n", "bob/": "", "cy/": "", "dee/": ""}) {
		t.Errorf("the archive has %q", files)
	}
	for name, kind := range map[string]string{"ann/link": "link", "ann/pipe": "special", "ann/sparse": "sparse", "bob": "link", "cy": "absent", "dee": "absent", `ann/a\nb `: ""} {
		if !strings.Contains(report, `"`+name+`" `+omissions[kind]) {
			t.Errorf("the report lacks %s:\n%s", name, report)
		}
	}
}

func TestNamesSuitWindowsAndMacOS(t *testing.T) {
	n := newNames()
	for _, c := range [][2]string{{"a", "a"}, {"A", "A (2)"}, {"A/x", "A (2)/x"}, {"a (2)", "a (2) (2)"}, {"ü.py", "ü.py"}, {"u\u0308.py", "u\u0308 (2).py"},
		{"..", "._"}, {"../x", "._/x"}, {"/etc/y", "y"}, {`..\c:z`, ".._c_z"}, {"Nul.txt", "_Nul.txt"}, {"\xe4\u202e", "__"}, {"", "_"}, {api.ArchiveReport, "vcn-report (2).txt"}} {
		if got, _ := n.add(c[0], true); got != c[1] {
			t.Errorf("%q is named %q, want %q", c[0], got, c[1])
		}
	}
}
