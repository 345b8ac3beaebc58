package cli

import (
	"strings"
	"testing"

	"vcn/daemon/control/controltest"
)

func TestOpenListsApplicationsAndPrintsAnAddress(t *testing.T) {
	h := newRealHost(t)
	if code, _, said := h.vcnctl(t.Context(), "reserve", "lab", "--project", "studio", "--workers", "1", "--for", "1h", "--rolls", "jupyter", "--key", h.file(t, "key.pub", controltest.Key)); code != 0 {
		t.Fatal(said)
	}
	h.Settle()
	for args, want := range map[string]string{
		"lab":                      "jupyter  everybody  Jupyter notebooks in your home",
		"lab jupyter":              ".localhost:",
		"lab jupyter -o json":      `"url": "https://jupyter-`,
		"lab jupiter":              "it has jupyter",
		"lab jupyter --user carol": "no account carol",
		"lab jupyter more":         "wants a CLUSTER and an APP",
	} {
		if _, out, said := h.vcnctl(t.Context(), strings.Fields("open "+args)...); !strings.Contains(out+said, want) {
			t.Errorf("open %s says %q, want %q", args, out+said, want)
		}
	}
}
