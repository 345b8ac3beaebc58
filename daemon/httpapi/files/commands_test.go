//go:build programs

package files

import (
	"os/exec"
	"testing"
)

func TestACopyInASharedFolderIsWritableForItsGroup(t *testing.T) {
	const prepare = "umask 022; mkdir own plain; mkdir -m 2775 ./-shared; touch own/notes own/secret; chmod 600 own/secret"
	for name, c := range map[string]struct{ umask, to, want string }{
		"a shared folder": {"002", "-shared/copy", "2775 664 600 "},
		"a strict umask":  {"077", "-shared/copy", "2700 600 600 "},
		"another folder":  {"002", "plain/copy", "755 644 600 "},
	} {
		script := prepare + "; umask " + c.umask + "; " + CopyCommand("own", c.to) + "; cd ./" + c.to + "; stat --printf '%a ' . notes secret"
		cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
		cmd.Dir = t.TempDir()
		if got, err := cmd.CombinedOutput(); err != nil || string(got) != c.want {
			t.Errorf("%s: the modes are %q, %v; want %q", name, got, err, c.want)
		}
	}
}
