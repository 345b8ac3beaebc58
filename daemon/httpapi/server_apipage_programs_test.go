//go:build programs

package httpapi_test

import (
	"context"
	"crypto/tls"
	"net"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/cluster/pki"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

// examplesPatience only ends what hangs. The Go example may have to be compiled with an empty cache.
const examplesPatience = 5 * time.Minute

// blocksOf returns the blocks of code in one language.
func blocksOf(page, language string) (blocks []string) {
	for _, m := range regexp.MustCompile("(?ms)^```"+language+"\n(.*?)^```$").FindAllStringSubmatch(page, -1) {
		blocks = append(blocks, m[1])
	}
	return blocks
}

// TestExamplesOfTheAPIPageRun runs all blocks of shell as one script. Its output must have the blocks of text.
func TestExamplesOfTheAPIPageRun(t *testing.T) {
	page, dir := string(must[[]byte](t)(os.ReadFile(apiPage))), t.TempDir()
	w := newWorld(t, controltest.Options{}, 3)
	for name, content := range map[string]string{"ca.crt": string(w.rig.CA.CertPEM), "main.go": blocksOf(page, "go")[0]} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	ctx, done := context.WithTimeout(t.Context(), examplesPatience)
	defer done()
	script := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", strings.Join(blocksOf(page, "sh"), ""))
	script.Dir, script.WaitDelay = dir, time.Second
	script.Env = append(os.Environ(), "HOST="+w.listen(controltest.HostID(2)), "TOKEN="+w.token(api.TokenProject, "studio").Secret, "KEY="+controltest.Key,
		"VCN_SOURCE="+must[string](t)(filepath.Abs("../..")),
		// Nothing leaves this machine: the modules that the client needs are those of this test.
		"no_proxy=*", "GOPROXY=off", "GOSUMDB=off", "GOWORK=off", "CGO_ENABLED=0")
	var out []byte
	var err error
	running, ended := context.WithCancel(t.Context())
	go func() {
		defer ended()
		out, err = script.CombinedOutput()
	}()
	w.playHosts(running)
	if err != nil || strings.Contains(string(out), "null") {
		t.Fatalf("the examples end with %v, or read a field that is not there:\n%s", err, out)
	}
	for _, want := range append(blocksOf(page, "text"), " reservation.ended: ") {
		if !strings.Contains(string(out), want) {
			t.Errorf("the examples do not print\n%s\nThey print\n%s", want, out)
		}
	}
	t.Logf("%s", out)
}

// playHosts lets the hosts report while a cluster is made or removed, until ctx ends.
func (w *world) playHosts(ctx context.Context) {
	for ctx.Err() == nil {
		v := w.rig.FSM.View()
		if slices.ContainsFunc(v.Reservations(fsm.ReservationFilter{}), func(r model.Reservation) bool {
			return r.State == api.StateProvisioning || r.State == api.StateEnding
		}) {
			w.rig.SettleOnce()
		}
		w.rig.FSM.WatchIndex(ctx, v.Index())
	}
}

// listen serves a host's public API on loopback, with a certificate as hosts have it, and returns its address.
func (w *world) listen(id string) string {
	csr, key, err := pki.NewCSR(id, "h")
	if err != nil {
		w.t.Fatal(err)
	}
	cert := must[[]byte](w.t)(w.rig.CA.SignHost(csr, id, "h", nil, []net.IP{net.IPv4(127, 0, 0, 1)}))
	srv := httptest.NewUnstartedServer(w.hosts[id].server.Public())
	srv.EnableHTTP2, srv.TLS = true, &tls.Config{Certificates: []tls.Certificate{must[tls.Certificate](w.t)(tls.X509KeyPair(cert, key))}}
	srv.StartTLS()
	w.t.Cleanup(srv.Close)
	return srv.Listener.Addr().String()
}
