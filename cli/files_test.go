package cli

import (
	"io"
	"net"
	"os"
	"strings"
	"testing"

	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/daemon/httpapi/frontendtest"
)

// classroom starts the cluster lab with an admin and two students, and changes into an empty directory.
func classroom(t *testing.T, run func(account, command string, stdio io.ReadWriter) int) *realHost {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	noError(t, err)
	h := startHost(t, controltest.Options{Hosts: 1}, l, func(h *realHost, c *httpapi.Config) {
		f := frontendtest.New(t, h.FSM.View)
		f.Home("ben")
		f.Run, c.Frontend, c.Audit = run, f.Dial, h.Trail()
	})
	h.prepare(t, "reserve lab --project studio --workers 1 --for 1h --key KEY")
	for _, name := range []string{"ben", "cy"} {
		h.prepare(t, "user add lab "+name+" --key KEY")
	}
	h.Settle()
	t.Chdir(t.TempDir())
	return h
}

func TestMaterialIsHandedOutCopiedAndCollected(t *testing.T) {
	h := classroom(t, nil)
	noError(t, os.Mkdir("week1", 0o700))
	noError(t, os.WriteFile("week1/sheet", []byte("1+1"), 0o600))
	h.says(t, "files hand-out lab week1 -l ben", 1, "only an admin")
	h.says(t, "files hand-out lab week1", 0, "/home/Material/week1/sheet")
	h.says(t, "files hand-out lab week1", 1, "sheet already")
	h.says(t, "files hand-out lab week1/ --replace", 0, "sheet")
	h.says(t, "files copy lab Material/week1 it's -l ben", 0, "is there")
	h.says(t, "files copy lab Material/week1 it's -l ben", 1, "is taken")
	h.says(t, "files copy lab it's it's/in -l ben", 1, "could not make the copy")
	h.says(t, "files rename lab it's Material -l ben", 1, "Material is taken")
	h.says(t, "files rename lab it's no/w -l ben", 1, "no folder at no")
	h.says(t, "files rename lab it's week1 -l ben", 0, "is there")
	h.says(t, "files collect lab week1 -l ben", 1, "only an admin")
	h.says(t, "files collect lab ../x", 2, "inside each home")
	h.says(t, "files collect lab --snapshot old", 4, "no snapshot")
	h.says(t, "files collect lab week1", 0, `"cy" has no such folder`)
	h.says(t, "files collect lab week1", 1, "week1.zip already")
	h.says(t, "audit", 0, "collect")
	h.says(t, "files download lab gone", 4, "does not find gone")
	h.says(t, "files download lab -l ben -o json", 0, "ben/Material.*symbolic link")
	for file, entry := range map[string]string{"week1.zip": "ben/sheet", "ben.zip": "ben/week1/sheet"} {
		if got, err := os.ReadFile(file); !strings.Contains(string(got), entry) || strings.Contains(string(got), ".vcn-") {
			t.Errorf("%s is %q, %v", file, got, err)
		}
	}
}

func TestABrokenArchiveIsNotKept(t *testing.T) {
	h := classroom(t, func(_, _ string, stdio io.ReadWriter) int {
		_, _ = io.Copy(io.Discard, stdio)
		_, _ = io.WriteString(stdio, "begin 0 0 x\nfile 0 0 x61\ndata 1 0 x\na")
		return 0
	})
	h.says(t, "files download lab", 1, "broke off.*(unexpected EOF|stream error)")
	if left, _ := os.ReadDir("."); len(left) > 0 {
		t.Errorf("%v is left", left)
	}
}
