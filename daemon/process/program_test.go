package process

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestInstalledProgramIsComparedWithTheOneThatRuns installs other files in place of a program that
// runs, as a package does.
func TestInstalledProgramIsComparedWithTheOneThatRuns(t *testing.T) {
	sleep, err := exec.LookPath("sleep")
	if err != nil {
		t.Fatal(err)
	}
	same, err := os.ReadFile(sleep)
	if err != nil {
		t.Fatal(err)
	}
	p := &Program{path: filepath.Join(t.TempDir(), "vcnd"), seen: map[string]string{}}
	install := func(content []byte) {
		t.Helper()
		if err := os.WriteFile(p.path+".new", content, 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(p.path+".new", p.path); err != nil {
			t.Fatal(err)
		}
	}
	install(same)
	cmd := exec.Command(p.path, "600")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	look := func(what, want string) {
		t.Helper()
		if got := p.Newer(t.Context(), cmd.Process.Pid); !strings.HasPrefix(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", what, got, want)
		}
	}
	look("the same file", "")
	install(same)
	look("the same package once more", "")
	install([]byte("#!/bin/sh\necho vcnd version 0.2\n"))
	look("a newer program", "0.2")
	install([]byte("no program"))
	look("a damaged one", DoesNotRun)
	if err := os.Remove(p.path); err != nil {
		t.Fatal(err)
	}
	look("none at the moment", "")
}
