//go:build programs

package files

import (
	"bytes"
	"errors"
	"io"
	"os/exec"
	"testing"
)

// openSSH starts the SFTP server that frontends have, in a temporary home. Its files can have at most 1 MiB.
func openSSH(t *testing.T) *Session {
	home := t.TempDir()
	s, err := Open(t.Context(), func() (io.ReadWriteCloser, error) {
		cmd := exec.Command("/bin/sh", "-c", `trap "" XFSZ; ulimit -f 2048; exec /usr/lib/openssh/sftp-server`)
		cmd.Dir = home
		in, err1 := cmd.StdinPipe()
		out, err2 := cmd.StdoutPipe()
		t.Cleanup(func() { _ = cmd.Wait() })
		return struct {
			io.Reader
			io.WriteCloser
		}{out, in}, errors.Join(err1, err2, cmd.Start())
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}

func TestASessionWorksWithOpenSSH(t *testing.T) {
	s, content := openSSH(t), bytes.Repeat([]byte("0123456789"), 70_000)
	upload := func(b []byte, size int64, replace bool) error {
		return s.Upload("a/ü", bytes.NewReader(b), size, replace)
	}
	for i, step := range []struct{ got, want error }{
		{s.MakeFolder("a"), nil},
		{upload(nil, 0, false), nil},
		{upload(content, -1, false), ErrWouldReplace},
		{upload(content, int64(len(content)), true), nil},
		{upload(nil, 1<<60, true), ErrFull},
		{upload(make([]byte, 3<<20), -1, true), ErrFull},
		{s.Delete("a", false), ErrNotEmpty},
	} {
		if !errors.Is(step.got, step.want) {
			t.Errorf("step %d: %v, want %v", i, step.got, step.want)
		}
	}
	if folder, err := s.List("a"); err != nil || len(folder.Items) != 1 {
		t.Errorf("the folder is %+v, %v", folder, err)
	}
	file, err := s.Download("a/ü")
	if err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(file); err != nil || !bytes.Equal(got, content) {
		t.Errorf("the file has %d other bytes, %v", len(got), err)
	}
	if err := s.Delete("a", true); err != nil {
		t.Error(err)
	}
}
