package rolls

import (
	"errors"
	"strings"
	"testing"
)

func TestFrontendOpensExposedPorts(t *testing.T) {
	cl, rs, ms := builtinCluster(t)
	for _, c := range []struct {
		ports []Ports
		rules string
	}{
		{nil, "flush chain inet vcn exposed\n"},
		{[]Ports{{"tcp", "443"}, {"udp", "60000-60010"}},
			"flush chain inet vcn exposed\nadd rule inet vcn exposed tcp dport 443 accept\nadd rule inet vcn exposed udp dport 60000-60010 accept\n"},
	} {
		cl.Exposed = c.ports
		for name, render := range map[string]func(Cluster, string, Recipe, Manifest) ([]byte, error){"seed": Render, "live part": RenderLive} {
			b, err := render(cl, "frontend", rs["frontend"], ms["frontend"])
			if err != nil {
				t.Fatal(err)
			}
			comment, rules, _ := strings.Cut(string(member(t, b, strings.TrimPrefix(exposedFile, "/"))), "\n")
			if !strings.HasPrefix(comment, "#") || rules != c.rules {
				t.Errorf("%s with %v: %q, want %q", name, c.ports, rules, c.rules)
			}
		}
		if _, err := Render(cl, "compute-0", rs["worker"], ms["worker"]); err != nil {
			t.Errorf("a worker beside a frontend with %v: %v", c.ports, err)
		}
	}
}

func TestPortsThatCannotBeExposedAreRefused(t *testing.T) {
	cl, rs, ms := builtinCluster(t)
	for _, p := range []Ports{{"tcp", ""}, {"tcp", "0"}, {"tcp", "443 accept"}, {"sctp", "443"}, {"", "443"}, {"tcp", "1-"}} {
		cl.Exposed = []Ports{p}
		if _, err := Render(cl, "frontend", rs["frontend"], ms["frontend"]); !errors.Is(err, ErrCluster) {
			t.Errorf("%+v: %v", p, err)
		}
	}
	c, err := Builtin()
	if err != nil {
		t.Fatal(err)
	}
	old := mustResolve(t, c, ApplianceFrontend, "base@1.1", "users@1.0", "home@1.0")
	cl.Exposed = []Ports{{"tcp", "443"}}
	if _, err := Render(cl, "frontend", old, testManifest(old)); !errors.Is(err, ErrCluster) || !strings.Contains(err.Error(), "base 1.2") {
		t.Errorf("a frontend of release 0.1: %v", err)
	}
}
