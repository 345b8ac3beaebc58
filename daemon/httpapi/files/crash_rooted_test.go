//go:build rooted

package files

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"testing"

	"vcn/test/crashfs"
)

// process is a command of this machine as a Channel. Close waits for its end.
type process struct {
	io.Reader
	io.WriteCloser
	cmd *exec.Cmd
}

func (p process) CloseWrite() error { return p.WriteCloser.Close() }

func (p process) Close() error {
	p.WriteCloser.Close()
	return p.cmd.Wait()
}

func programIn(home string) Program {
	return func(ctx context.Context, command string) (Channel, error) {
		cmd := exec.CommandContext(ctx, "sh", "-c", command)
		cmd.Dir, cmd.Stderr = home, os.Stderr
		in, err1 := cmd.StdinPipe()
		out, err2 := cmd.StdoutPipe()
		return process{out, in, cmd}, errors.Join(err1, err2, cmd.Start())
	}
}

// crashingReader crashes a file system when it is read.
type crashingReader struct{ disk *crashfs.FS }

func (r crashingReader) Read([]byte) (int, error) {
	r.disk.CrashDuringWriteback()
	return 0, io.ErrUnexpectedEOF
}

func TestAnUploadIsRightAfterTheFrontendHasCrashed(t *testing.T) {
	disk, source := crashfs.New(t), rand.NewChaCha8([32]byte{})
	program, random := programIn(disk.Dir), rand.New(source)
	for round := range 20 {
		// Every fourth file is small, and every other one has no acknowledged bytes before the crash.
		content := make([]byte, []int{12 << 20, 12 << 20, 12 << 20, 512 << 10}[round%4])
		_, _ = source.Read(content) // it never fails
		acknowledged := round % 2 * random.IntN(len(content)/4)
		crashAt := len(content)/2 + random.IntN(len(content)/2)
		send := func(end int, then ...io.Reader) (from int64, err error) {
			up, err := program.CreateUpload(t.Context(), NewUpload{Path: "reads", SizeBytes: int64(len(content)), Replace: true, Key: fmt.Sprint(round)})
			if err != nil {
				t.Fatalf("round %d: %v", round, err)
			}
			defer up.Close()
			from = up.OffsetBytes
			return from, up.Append(io.MultiReader(bytes.NewReader(content[from:end]), io.MultiReader(then...)))
		}
		if _, err := send(acknowledged); err != nil {
			t.Fatal(err)
		}
		if _, err := send(crashAt, crashingReader{disk}); err == nil {
			t.Fatal("an upload succeeds although the file system has crashed")
		}
		disk.Reboot()
		if from, err := send(len(content)); err != nil || from < int64(acknowledged) {
			t.Fatalf("round %d: the upload goes on at %d, and %d bytes were acknowledged: %v", round, from, acknowledged, err)
		}
		disk.Crash()
		disk.Reboot()
		if got, err := os.ReadFile(disk.Dir + "/reads"); err != nil || !bytes.Equal(got, content) {
			t.Errorf("round %d: the file has %d bytes that differ from the %d that were sent: %v", round, len(got), len(content), err)
		}
	}
}
