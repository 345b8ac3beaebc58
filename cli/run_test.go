//go:build programs

package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"vcn/cli/app"
)

func TestDirectoryThatDoesNotFitBooksNothing(t *testing.T) {
	h, dir := newRealHost(t), t.TempDir()
	write(t, filepath.Join(dir, "large"), "")
	noError(t, os.Truncate(filepath.Join(dir, "large"), 1<<30))
	code, _, said := h.asMember(t.Context(), "run mine --for 1h --key KEY --home 1GiB --dir "+dir+" -- true")
	if code != app.ExitUsage || !strings.Contains(said, `--home: "1GiB"`) {
		t.Errorf("exit code %d: %s", code, said)
	}
	if asked := strings.Join(h.asked(), "\n"); strings.Contains(asked, "POST") {
		t.Errorf("the hosts were asked:\n%s", asked)
	}
}
