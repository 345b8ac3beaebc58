package monitor

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/cli/app"
)

func TestFollowedEventsAreDocuments(t *testing.T) {
	for form, want := range map[string]string{
		app.OutputJSON: `{"index":12,`,
		app.OutputYAML: "---\nhost: h1\nindex: 12\n",
	} {
		var out bytes.Buffer
		a := &app.App{Stdout: &out, Zone: time.UTC}
		a.Flags.Output = form
		streamEvents(a, []api.Event{{Index: 12, Host: "h1"}, {Index: 13}})
		if !strings.HasPrefix(out.String(), want) || strings.Count(out.String(), "---\n") != map[string]int{app.OutputYAML: 2}[form] {
			t.Errorf("%s:\n%s", form, out.String())
		}
	}
}
