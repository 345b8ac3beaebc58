package cli

import (
	"strings"
	"testing"

	"vcn/daemon/control/controltest"
	"vcn/hostops/hosttest"
)

func TestAnImageIsImportedUsedAndRemoved(t *testing.T) {
	h := newRealHost(t)
	disk, key := h.file(t, "Rocky_9.4.raw", string(hosttest.RawDisk(4096))), h.file(t, "key.pub", controltest.Key)
	h.says(t, "image import "+disk+"x", 2, "cannot read the image")
	h.says(t, "image import "+disk+" --name Rocky", 2, "--name")
	h.says(t, "image import "+key, 2, "no disk with a boot loader")
	h.says(t, "image import "+disk+" --all", 0, `Image rocky-9.4 is there, for all projects`, "--image rocky-9.4$")
	h.says(t, "image import "+h.file(t, "uefi.raw", string(hosttest.UEFIDisk()))+" --project studio --name spare", 0, "for project studio. It boots by UEFI")
	h.says(t, "image list", 0, `\(imported\) +rocky-9.4 .*for all projects; disks of at least 4GiB; boots by BIOS`)

	reserve := "reserve lab --project studio --for 1h --user alice --key " + key + " --image rocky-9.4 "
	h.says(t, reserve+"--rolls slurm", 2, "--rolls.*only to images that vcn builds")
	h.says(t, reserve+"--user-data "+key, 2, "--user-data.*#cloud-config")
	h.says(t, reserve+"--user-data "+h.file(t, "colon", "#cloud-config\nruncmd:\n- echo a: b\n"), 2, "line 3.*all of runcmd")
	hosts := h.file(t, "hosts", "\ufeff#cloud-config\r\nmanage_etc_hosts: true\r\n")
	h.says(t, reserve+"--dry-run --user-data "+hosts, 0, "Warning: +line 2 of the user data: manage_etc_hosts")
	for _, way := range []string{"--dry-run", "--dry-run --start 2000-03-01T09:00 --zone UTC --repeat FREQ=DAILY;COUNT=2", "--workers 999"} {
		if _, stdout, stderr := h.vcnctl(t.Context(), strings.Fields(reserve+way+" --user-data "+hosts)...); strings.Count(stdout+stderr, "line 2 of the user data") != 1 {
			t.Errorf("%s does not warn once:\n%s%s", way, stdout, stderr)
		}
	}
	h.says(t, reserve+"--dry-run", 0, "image rocky-9.4")
	h.says(t, reserve+"--user-data "+h.file(t, "setup", "#!/bin/sh\n"), 0)
	h.says(t, "image remove rocky-9.4", 1, "studio/lab has rocky-9.4")
	h.says(t, "image remove spare --project studio", 0, "Removed image spare")
}
