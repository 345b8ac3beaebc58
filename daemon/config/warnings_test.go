package config

import "testing"

func TestServersOfNodesOnLoopbackGetAWarning(t *testing.T) {
	for _, n := range []Nodes{
		{Proxy: "http://127.0.0.1:3128"}, {Proxy: "http://Localhost:3128"}, {Proxy: "http://0.0.0.0:3128"}, {TimeServers: []string{"::1", "ntp.example.org"}},
		{PackageSources: []string{"deb http://localhost:3142/debian trixie main"}}, {Conda: Conda{Channels: []string{"http://127.0.0.1/conda-forge"}}},
		{CRAN: "http://localhost/cran"},
	} {
		if got := (Config{Nodes: n}).Warnings(); len(got) != 1 {
			t.Errorf("%+v gets %q", n, got)
		}
	}
}

func TestAnImpossibleNetworkInNoProxyGetsAWarningWithOneThatWorks(t *testing.T) {
	for entry, warnings := range map[string]int{"10.0.0.0/88": 1, "example.org/24": 1, "10.0.0.0/8": 0, ".example.org": 0, "192.0.2.7": 0} {
		n := Nodes{Proxy: "http://192.0.2.8:3128", NoProxy: []string{entry}}
		n.checkProxy(func(field string, _ any, want string) { t.Errorf("%s is refused: %s: %s", entry, field, want) })
		if got := (Config{Nodes: n}).Warnings(); len(got) != warnings {
			t.Errorf("%s gets %q", entry, got)
		}
	}
}
