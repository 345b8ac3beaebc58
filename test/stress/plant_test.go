package stress

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// plant is a fault that exists only in a build of vcnd for a test: one text of a source file is replaced.
type plant struct {
	file     string
	old, new string
	imports  string // a package that the new text needs
}

// forgottenKeys makes a leader recognise only the idempotency keys that its own process has seen. It
// behaves correctly until the leader changes.
var forgottenKeys = plant{
	file:    "daemon/control/commit.go",
	old:     "model.Requested{Key: key,",
	new:     "model.Requested{Key: fmt.Sprint(os.Getpid(), key),",
	imports: "os",
}

// overlay writes a file for "go build -overlay", and returns its path.
func (p plant) overlay(t *testing.T) string {
	path, err := filepath.Abs(filepath.Join("..", "..", p.file))
	must(t, err)
	source, err := os.ReadFile(path)
	must(t, err)
	if n := strings.Count(string(source), p.old); n != 1 {
		t.Fatalf("%s has %q %d times, want once: adapt the plant to the code", p.file, p.old, n)
	}
	dir := t.TempDir()
	planted, overlay := filepath.Join(dir, "planted.go"), filepath.Join(dir, "overlay.json")
	edits := strings.NewReplacer(p.old, p.new, "\nimport (", "\nimport ("+strconv.Quote(p.imports))
	must(t, os.WriteFile(planted, []byte(edits.Replace(string(source))), 0o600))
	text, err := json.Marshal(struct{ Replace map[string]string }{map[string]string{path: planted}})
	must(t, err)
	must(t, os.WriteFile(overlay, text, 0o600))
	return overlay
}

// A change of the code that the plant replaces fails here, long before the long tests run.
func TestPlantFitsTheCode(t *testing.T) { forgottenKeys.overlay(t) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
