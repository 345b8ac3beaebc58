package rolls

import (
	"errors"
	"strings"
	"testing"
)

func TestRunningNodesGetTheSitesProxyAndReachEachOtherWithoutIt(t *testing.T) {
	cl, rs, ms := builtinCluster(t)
	settings := func() (lines string) {
		t.Helper()
		b, err := RenderLive(cl, "compute-0", rs["worker"], ms["worker"])
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range []string{"etc/vcn/proxy", "etc/apt/apt.conf.d/10vcn-proxy"} {
			_, rest, _ := strings.Cut(string(member(t, b, file)), "\n")
			lines += rest
		}
		return lines
	}
	if got := settings(); got != "" {
		t.Errorf("without a proxy it has %q", got)
	}
	cl.Site.Proxy, cl.Site.NoProxy = "http://192.0.2.8:3128", []string{"mirror.example.org"}
	got := settings()
	for _, want := range []string{"\nhttps_proxy=http://192.0.2.8:3128\n", "\nno_proxy=localhost,127.0.0.1,::1,.cluster.internal," + cl.Subnet,
		",mirror.example.org,frontend,compute-0", "\nAcquire::http::Proxy \"http://192.0.2.8:3128\";\n", `Proxy-Auto-Detect "/usr/lib/vcn/apt-proxy";`} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is not in\n%s", want, got)
		}
	}
	cl.Site.NoProxy = []string{"a b"}
	if _, err := RenderLive(cl, "compute-0", rs["worker"], ms["worker"]); !errors.Is(err, ErrCluster) {
		t.Errorf("two words: %v", err)
	}
}

func TestAptGoesDirectlyToDomainsAndNetworksOfNoProxy(t *testing.T) {
	s := newShell(t)
	s.write("etc/vcn/proxy", "no_proxy=frontend,.example.org,10.4.0.0/14,192.0.2.7\n")
	for host, direct := range map[string]bool{
		"frontend:8080": true, "deb.Example.org": true, "me@10.7.255.1:80": true, "192.0.2.7": true, "badexample.org": false, "10.8.0.1": false, "org": false,
	} {
		if out, _ := s.run(nil, "builtin/base/apt-proxy", "http://"+host+"/debian/x"); strings.Contains(out, "DIRECT") != direct {
			t.Errorf("%s: %q", host, out)
		}
	}
}

func TestRunningNodesGetTheSitesMirrorOfCRAN(t *testing.T) {
	cl, rs, ms := builtinCluster(t, "r")
	for mirror, want := range map[string]string{"": "", "https://mirror.example.org/cran": "https://mirror.example.org/cran\n"} {
		cl.Site.CRAN = mirror
		b, err := RenderLive(cl, "compute-0", rs["worker"], ms["worker"])
		if err != nil {
			t.Fatal(err)
		}
		if got := string(member(t, b, "etc/vcn/cran")); got != want {
			t.Errorf("the node reads %q, want %q", got, want)
		}
	}
}
