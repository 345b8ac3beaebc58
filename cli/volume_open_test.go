package cli

import (
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
)

func TestAPersonOpensHerFilesOnAVolume(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.prepare(t, "volume create reads --size 1GiB", "volume create others --size 1GiB", "volume share reads", "volume share others")
		h.Member("studio", "ana", api.RoleMember)
		session, err := h.Control.People().LogIn(t.Context(), fsm.Claims{Issuer: controltest.Issuer, Subject: "ana"}, time.Hour)
		noError(t, err)
		ana := func(line string, code int, texts ...string) {
			t.Helper()
			got, stdout, stderr := h.runAs(t.Context(), session, argsOf(line)...)
			for _, text := range texts {
				if got != code || !strings.Contains(stdout+stderr, text) {
					t.Fatalf("%s: exit code %d, want %d and %q\n%s%s", line, got, code, text, stdout, stderr)
				}
			}
		}
		ana("reserve lab --workers 1 --for 8h --volume reads:/data --wait", 0, "lab")
		ana("volume open reads", 0, "lab, which has the volume", "vcnctl cp lab:/data/FILE")
		ana("release lab", 0, "lab")
		time.Sleep(time.Minute)
		ana("volume list --my-files", 0, "reads")
		ana("volume open others", 1, "you have no files")
		ana("volume open reads", 0, "reads-files", "active", "/data", "your home there is temporary")
		ana("volume open reads -o json", 0, `"account": "ana"`, `"directory": "/data"`)
		ana("show reads-files", 0, "/data, free of charge")
		ana("extend reads-files 8h", 1, "it is access to files")
		ana("release reads-files", 0, "reads-files")
		ana("ssh reads-files", 1, "has ended", "vcnctl volume open")
		ana("volume open reads", 0, "reads-files-2")
		ana("ssh-config reads-files", 0, "reads-files-2")
		h.says(t, "volume open reads", 1, "no person's")
	})
}
