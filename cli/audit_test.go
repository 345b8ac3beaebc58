package cli

import (
	"regexp"
	"testing"

	"vcn/cli/app"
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
