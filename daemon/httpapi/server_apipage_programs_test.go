//go:build programs

package httpapi_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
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

// TestExamplesOfTheAPIPageRun runs all blocks of shell as one script. Its output must have the blocks of text.
// Each request and each answer must be valid by the OpenAPI document.
func TestExamplesOfTheAPIPageRun(t *testing.T) {
	page, dir := string(must[[]byte](t)(os.ReadFile(apiPage))), t.TempDir()
	w := newWorld(t, controltest.Options{}, 3)
	for name, content := range map[string]string{"ca.crt": string(w.rig.CA.CertPEM), "main.go": blocksOf(page, "go")[0]} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	id := controltest.HostID(2)
	address := w.listen(id, validateTraffic(t, w.hosts[id].server.Public()))
	ctx, done := context.WithTimeout(t.Context(), examplesPatience)
	defer done()
	script := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", strings.Join(blocksOf(page, "sh"), ""))
	script.Dir, script.WaitDelay = dir, time.Second
	script.Env = append(os.Environ(), "HOST="+address, "TOKEN="+w.token(api.TokenProject, "studio").Secret, "KEY="+controltest.Key,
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
func (w *world) listen(id string, public http.Handler) string {
	csr, key, err := pki.NewCSR(id, "h")
	if err != nil {
		w.t.Fatal(err)
	}
	cert := must[[]byte](w.t)(w.rig.CA.SignHost(csr, id, "h", nil, []net.IP{net.IPv4(127, 0, 0, 1)}))
	srv := httptest.NewUnstartedServer(public)
	srv.EnableHTTP2, srv.TLS = true, &tls.Config{Certificates: []tls.Certificate{must[tls.Certificate](w.t)(tls.X509KeyPair(cert, key))}}
	srv.StartTLS()
	w.t.Cleanup(srv.Close)
	return srv.Listener.Addr().String()
}

// validateTraffic returns a handler that checks each request to next, and its answer.
func validateTraffic(t *testing.T, next http.Handler) http.Handler {
	v := newValidator(t)
	var mu sync.Mutex // the validator compiles schemas on demand
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		r.Header.Del("Accept-Encoding")
		answer := httptest.NewRecorder()
		next.ServeHTTP(answer, r.Clone(r.Context()))

		mu.Lock()
		defer mu.Unlock()
		if err := errors.Join(err, v.validateRequest(r, body), v.validateAnswer(r, answer)); err != nil {
			t.Errorf("%s %s: %v", r.Method, r.URL, err)
		}
		maps.Copy(w.Header(), answer.Header())
		w.WriteHeader(answer.Code)
		w.Write(answer.Body.Bytes())
	})
}

func (v *validator) validateRequest(r *http.Request, body []byte) error {
	route, method := v.route(r)
	op, ok := v.Paths[route][method]
	if !ok {
		return errors.New("the document has no such route")
	}
	var errs []error
	for name, values := range r.URL.Query() {
		if i := op.parameter("query", name); i < 0 {
			errs = append(errs, fmt.Errorf("the route has no parameter %s", name))
		} else {
			errs = append(errs, v.validate([]byte(values[0]), route, method, "parameters", strconv.Itoa(i)))
		}
	}
	for name := range r.Header {
		ours := name == api.HeaderIdempotencyKey || strings.HasPrefix(name, "X-Vcn-")
		if ours && op.parameter("header", name) < 0 {
			errs = append(errs, fmt.Errorf("the route has no header %s", name))
		}
	}
	needsBody := op.RequestBody != nil && op.RequestBody.Required
	if needsBody || len(body) > 0 {
		errs = append(errs, v.validateBody(body, route, method))
	}
	return errors.Join(errs...)
}

func (v *validator) validateAnswer(r *http.Request, answer *httptest.ResponseRecorder) error {
	route, method := v.route(r)
	return v.validate(answer.Body.Bytes(), route, method, "responses", strconv.Itoa(answer.Code), "content", answer.Header().Get("Content-Type"))
}
