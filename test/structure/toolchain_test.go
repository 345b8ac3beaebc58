package structure

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// stubGo answers "go env" as a Go that does not switch to another toolchain.
const stubGo = `#!/bin/sh
case $2 in
GOVERSION) echo %s ;;
GOROOT) echo %s ;;
GOMODCACHE) echo %s ;;
esac
`

func TestBuildsUseNoGoOlderThanTheToolchain(t *testing.T) {
	// The versions are beyond that of any Go on this machine.
	const toolchain = "go1.99.8"
	script, err := os.ReadFile(filepath.Join("..", "..", "deploy", "go-path"))
	if err != nil {
		t.Fatal(err)
	}
	const installed, fetched = "installed", "modules/golang.org/toolchain@v0.0.1-" + toolchain + ".linux-amd64"
	for _, c := range []struct {
		name     string
		versions map[string]string // by GOROOT
		want     string            // empty if go-path must fail
	}{
		{"the same version", map[string]string{installed: toolchain}, installed},
		{"a later patch", map[string]string{installed: "go1.99.10", fetched: toolchain}, installed},
		{"an earlier patch", map[string]string{installed: "go1.99.7"}, ""},
		{"a release candidate", map[string]string{installed: "go1.99rc1"}, ""},
		{"an earlier patch beside the toolchain", map[string]string{installed: "go1.99.7", fetched: toolchain}, fetched},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			writeProgram(t, filepath.Join(dir, "deploy", "go-path"), string(script))
			if err := os.WriteFile(filepath.Join(dir, "go.mod"), []byte("toolchain "+toolchain+"\n"), 0o644); err != nil {
				t.Fatal(err)
			}
			for root, version := range c.versions {
				root = filepath.Join(dir, root)
				writeProgram(t, filepath.Join(root, "bin", "go"), fmt.Sprintf(stubGo, version, root, filepath.Join(dir, "modules")))
			}
			cmd := exec.CommandContext(t.Context(), filepath.Join(dir, "deploy", "go-path"))
			cmd.Env = []string{"GOTOOLCHAIN=local", "PATH=" + filepath.Join(dir, installed, "bin") + ":" + os.Getenv("PATH")}
			out, err := cmd.Output()
			got := strings.TrimSpace(string(out))
			if c.want == "" {
				if err == nil {
					t.Errorf("go-path accepts %s", got)
				}
			} else if want := filepath.Join(dir, c.want, "bin", "go"); err != nil || got != want {
				t.Errorf("go-path prints %q, %v; want %s", got, err, want)
			}
		})
	}
}

func writeProgram(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
}
