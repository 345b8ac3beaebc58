package cli

import (
	"context"
	"encoding/json"
	"net"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/cli/app"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
)

func TestAuditShowsChangesAndRefusals(t *testing.T) {
	h := newRealHost(t)
	h.vcnctl(t.Context(), "host", "cordon", "h1", "--reason", "fan")
	h.vcnctl(t.Context(), "token", "revoke", "none")
	for _, c := range []struct {
		args []string
		code int
		want string
	}{
		{nil, 0, `(?s)an operator.* 127\.0\.0\.1 +- +host cordon +h1 +cordoned - → fan.*revoke token +none +refused with 404`},
		{[]string{"--details"}, 0, `(?s)request: +POST /v1/hosts/.*/cordon\n.*host h1 changed\n +cordoned: - → fan\n`},
		{[]string{"--refused", "-o", "json"}, 0, `(?s)^\{\n  "items": \[\n[^\[]*"status": 404[^\[]*\]\n\}\n$`},
		{[]string{"--last", "1"}, 0, `older entries.* --before [0-9a-f]{24}`},
		{[]string{"--until", "2001-01-01"}, 0, `^TIME .* RESULT\n$`},
		{[]string{"--format", "csv"}, 0, `^\x{FEFF}time_utc,who,.*\n.*,revoke token,none,refused,.*\n.*,host cordon,h1,done,host h1 changed . cordoned`},
		{[]string{"--format", "csv", "--last", "1"}, 0, `^.*\n.*,refused,.*\n$`},
		{[]string{"--format", "xlsx"}, app.ExitUsage, `--format: "xlsx": want csv`},
		{[]string{"--last", "0"}, app.ExitUsage, `--last: "0": want a number from 1`},
		{[]string{"--from", "March"}, app.ExitUsage, `--from: "March"`},
		{[]string{"--before", "x"}, app.ExitUsage, `before: "x": want next of an earlier answer`},
	} {
		code, stdout, stderr := h.vcnctl(t.Context(), append([]string{"audit"}, c.args...)...)
		if code != c.code || !regexp.MustCompile(c.want).MatchString(stdout+stderr) {
			t.Errorf("audit %v: exit %d, want %d and %s:\n%s%s", c.args, code, c.code, c.want, stdout, stderr)
		}
	}
}

func TestOneEntrySaysWhatAManagerHasErasedAndWhatIsLeft(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	noError(t, err)
	backups := []api.Backup{
		{ID: "aaaaaaaa", Site: "c1", Project: "studio", Volume: "study", VolumeID: "dv-a", Time: time.Now().Add(time.Hour)},
		{ID: "bbbbbbbb", Site: "c1", Project: "forge", Volume: "study", VolumeID: "dv-b", Time: time.Now().Add(time.Hour)},
	}
	o := controltest.Options{ClusterID: "c1", Backups: func(context.Context, string) ([]api.Backup, error) { return slices.Clone(backups), nil }}
	o.ForgetBackups = func(_ context.Context, ids []string) error {
		backups = slices.DeleteFunc(backups, func(b api.Backup) bool { return slices.Contains(ids, b.ID) })
		return nil
	}
	h := startHost(t, o, l, func(h *realHost, c *httpapi.Config) { c.Audit = h.Trail() })
	_, made, _ := h.vcnctl(t.Context(), argsOf("token create --kind project --project studio --role manager -o json")...)
	var token api.Token
	noError(t, json.Unmarshal([]byte(made), &token))
	manager := token.Secret
	for _, line := range []string{"volume erase dv-b --yes", "volume erase study --project forge --yes", "volume erase study --dry-run", "volume erase study --yes"} {
		code, _, stderr := h.runAs(t.Context(), manager, argsOf(line)...)
		if (code == app.ExitOK) != strings.HasSuffix(line, "--dry-run") {
			t.Errorf("%s: exit code %d: %s", line, code, stderr)
		}
	}
	if len(backups) != 1 || backups[0].Project != "forge" {
		t.Errorf("the repository has %+v", backups)
	}
	_, trail, _ := h.runAs(t.Context(), manager, "audit", "--details")
	want := regexp.MustCompile(`incomplete erasure study created\n +left: the data of forgotten backups.*restic prune.*\n +gone: backup aaaaaaaa\n`)
	if !want.MatchString(trail) || strings.Count(trail, "erasure study") != 1 {
		t.Errorf("the trail has:\n%s", trail)
	}
}
