package httpapi_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"vcn/daemon/httpapi"
	"vcn/internal/caller"
)

const apiPage = "../../docs/howto/api.md"

func TestAPIPageSaysWhoMayDoEachAction(t *testing.T) {
	_, table, _ := strings.Cut(string(must[[]byte](t)(os.ReadFile(apiPage))), "| token | actions |")
	listed := map[caller.Action]bool{}
	for _, row := range regexp.MustCompile(`(?m)^\| (.+) \| (.+) \|$`).FindAllStringSubmatch(table, -1) {
		for _, m := range regexp.MustCompile("`(.+?)`").FindAllStringSubmatch(row[2], -1) {
			action := caller.Action(m[1])
			listed[action] = true
			if want := httpapi.KindsFor(action); row[1] != want {
				t.Errorf("docs/howto/api.md gives %s to %q, the table of rights to %q", action, row[1], want)
			}
		}
	}
	for path, methods := range openapi(t).Paths {
		for method, op := range methods {
			if !listed[op.Action] {
				t.Errorf("docs/howto/api.md lacks %q, the action of %s %s", op.Action, method, path)
			}
		}
	}
}
