//go:build rooted && scenarios

package login

import (
	"fmt"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"vcn/api"
)

const nginxConfig = `daemon off; master_process off; pid nginx.pid; error_log stderr;
events {}
http {
	access_log off;
	server {
		listen %s ssl http2;
		ssl_certificate %s;
		ssl_certificate_key %s;
		%s
	}
}`

func TestATokenWorksThroughNginxAsTheManualSetsItUp(t *testing.T) {
	s := newSite(t, false)
	s.check(s.command("../../deploy/install-deps", "servers").Run())
	manual, err := os.ReadFile("../../docs/howto/login.md")
	s.check(err)
	_, settings, _ := strings.Cut(string(manual), "```nginx\n")
	settings, _, _ = strings.Cut(settings, "```")
	before, after, ok := strings.Cut(settings, "https://10.0.0.1:7443")
	if !ok {
		t.Fatalf("the manual names another host:\n%s", settings)
	}
	free := httptest.NewServer(nil)
	free.Close()
	address := free.Listener.Addr().String()
	files := s.terminal()
	chain, key := s.certificate(publicCA)
	config := fmt.Sprintf(nginxConfig, address, files.file("cert", string(chain)), files.file("key", string(key)), before+s.byAddress+after)
	proxy := strings.Replace(address, "127.0.0.1", "https://localhost", 1)
	s.serve(proxy+api.PathLogin, "/usr/sbin/nginx", "-e", "stderr", "-p", files.env["HOME"], "-c", files.file("nginx.conf", config))
	s.useTokenThrough(proxy)
}
