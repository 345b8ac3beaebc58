package api

import (
	"strings"
	"testing"
)

func TestKeptPathsNeitherUndoUpdatesNorBreakANewDisk(t *testing.T) {
	for paths, want := range map[string]string{
		"/var/spool/cron /etc/sudoers.d/ /etc/ssh /opt /root /usr/local /etc/systemd/system/my.service": "",

		"/":                    "an absolute path",
		"etc/motd":             "an absolute path",
		"/opt/../usr/bin":      "an absolute path",
		"/etc/cron*":           "an absolute path",
		"/usr":                 "undo the updates",
		"/usr/sbin/sshd":       "undo the updates",
		"/var/lib":             "undo the updates",
		"/etc":                 "contains /etc/",
		"/etc/passwd":          "other numbers",
		"/etc/systemd":         "single files of /etc/systemd/system",
		"/home/alice":          "stays anyway",
		"/data/results":        "mounted at /data",
		"/opt/a /opt/":         "none within another",
		"/var/lib/vcn/written": "looks after itself",
	} {
		s := good(t)
		s.Volumes, s.KeepPaths = []VolumeMount{{Name: "results", Mount: "/data"}}, strings.Fields(paths)
		errs := s.Validate()
		if want == "" && len(errs) == 0 {
			continue
		}
		if want == "" || len(errs) != 1 {
			t.Errorf("%s: %v, want %q", paths, errs, want)
		} else if !strings.HasPrefix(errs[0].Field, "keepPaths[") || !strings.Contains(errs[0].Want, want) {
			t.Errorf("%s: %v, want %q", paths, errs[0], want)
		}
	}
}
