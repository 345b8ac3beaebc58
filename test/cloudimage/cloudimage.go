package cloudimage

import (
	"cmp"
	"crypto/sha256"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

//go:embed cloud-image
var script string

// File returns the path of a qcow2 that boots by BIOS and by UEFI. It is kept in VCN_CACHE, if that is set.
func File(t *testing.T) string {
	t.Helper()
	file := filepath.Join(cmp.Or(os.Getenv("VCN_CACHE"), t.TempDir()), fmt.Sprintf("cloud-%.6x.qcow2", sha256.Sum256([]byte(script))))
	if _, err := os.Stat(file); err != nil {
		if out, err := exec.CommandContext(t.Context(), "sh", "-c", script, "cloud-image", file).CombinedOutput(); err != nil {
			t.Fatalf("make a cloud image: %v\n%s", err, out)
		}
	}
	return file
}
