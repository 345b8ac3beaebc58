package config

import "testing"

func TestServersOfNodesOnLoopbackGetAWarning(t *testing.T) {
	for _, n := range []Nodes{
		{Proxy: "http://127.0.0.1:3128"}, {Proxy: "http://Localhost:3128"}, {Proxy: "http://0.0.0.0:3128"}, {TimeServers: []string{"::1", "ntp.example.org"}},
		{PackageSources: []string{"deb http://localhost:3142/debian trixie main"}}, {Conda: Conda{Channels: []string{"http://127.0.0.1/conda-forge"}}},
	} {
		if got := (Config{Nodes: n}).Warnings(); len(got) != 1 {
			t.Errorf("%+v gets %q", n, got)
		}
	}
}
