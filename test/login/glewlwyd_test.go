//go:build rooted && scenarios

package login

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"vcn/api"
	"vcn/cli/app"
	"vcn/daemon/control/controltest"
)

const (
	glewlwydURL = "http://localhost:4593"
	vcnd        = "../../build/vcnd"
	insideEnv   = "VCN_TEST_IN_NETNS"
)

func TestARealVcndLogsPeopleInAndOutAtGlewlwyd(t *testing.T) {
	s := &site{Rig: &controltest.Rig{}, t: t, byAddress: "https://localhost:7443", issuer: glewlwydURL + "/api/oidc"}
	if os.Getenv(insideEnv) == "" { // vcnd makes links and rules, and both servers have fixed ports
		s.check(s.command("../../deploy/install-deps", "provider").Run())
		t.Setenv(insideEnv, "yes")
		s.check(s.command("unshare", "--net", os.Args[0], "-test.run=^"+t.Name()+"$").Run())
		return
	}
	s.check(s.command("ip", "link", "set", "lo", "up").Run())
	admin := s.startGlewlwyd()
	admin.send("POST", "/user/", glewlwydUser("olga", `"staff"`))
	admin.send("POST", "/user/", glewlwydUser("ana", `"physicists","choir"`))
	config := s.initVcnd()
	stopVcnd := s.serve(s.byAddress+api.PathLogin, vcnd, "run", "--config="+config)

	browser, c := s.visitor(), s.terminal()
	browser.atGlewlwyd("olga", "").says("olga Muster", "Operator of the site")
	c.login(browser.confirm, s.byAddress).says("operator")
	c.run(0, "project", "apply", "-f", c.file("project.yaml", "name: physics\ngroups: [{group: physicists, role: manager}]\n"))
	c.run(0, "logout")
	c.run(app.ExitError, "list").says("this login has ended")
	browser.post("/logout")
	browser.get("/hosts").says("Log in with Glewlwyd")

	profile := browser.atGlewlwyd("ana", "login").says("ana Muster", "physics (manager)", "choir, physicists", `value="ana-muster"`, "Groups count until")
	if strings.Contains(profile.text, "has not confirmed a mail address") {
		t.Error("an address of a trusted domain is not verified")
	}
	browser.post("/logout")
	admin.send("PUT", "/user/ana", glewlwydUser("ana", `"choir"`))
	browser.atGlewlwyd("ana", "login").says("You are in no project")

	// Glewlwyd ignores acr_values, and sends no acr.
	stopVcnd()
	text, err := os.ReadFile(config)
	s.check(err)
	s.check(os.WriteFile(config, bytes.Replace(text, []byte("groupsFor:"), []byte(`acr: ["2"], groupsFor:`), 1), 0o600))
	s.serve(s.byAddress+api.PathLogin, vcnd, "run", "--config="+config)
	browser.get("/profile").says("Log in with Glewlwyd")
	s.visitor().atGlewlwyd("olga", "").says(needsFactor)
}

func glewlwydUser(name, groups string) string {
	return fmt.Sprintf(`{"username":%q,"name":"%[1]s Muster","email":"%[1]s@example.org","password":%q,"enabled":true,"scope":["openid","g_profile"],"groups":[%s]}`, name, password, groups)
}

// atGlewlwyd logs in as the script of Glewlwyd's page does. That page must have been given a prompt.
func (v *visitor) atGlewlwyd(name, prompt string) page {
	v.s.t.Helper()
	form := v.get("/login/provider?next=/profile")
	if q := form.url.Query(); !q.Has("callback_url") || q.Get("prompt") != prompt {
		v.s.t.Fatalf("the browser is at %s, want Glewlwyd's page with the prompt %q:\n%s", form.url, prompt, form.text)
	}
	v.send("POST", "/auth/", fmt.Sprintf(`{"username":%q,"password":%q}`, name, password))
	v.send("PUT", "/auth/grant/vcn", `{"scope":"openid"}`)
	return v.read(v.http.Get(form.url.Query().Get("callback_url") + "&g_continue"))
}

// send calls Glewlwyd's API.
func (v *visitor) send(method, path, body string) {
	v.s.t.Helper()
	req, err := http.NewRequest(method, glewlwydURL+"/api"+path, strings.NewReader(body))
	v.s.check(err)
	req.Header.Set("Content-Type", "application/json")
	resp, err := v.http.Do(req)
	if answer := v.read(resp, err); resp.StatusCode != http.StatusOK {
		v.s.t.Fatalf("%s %s: %s %s", method, path, resp.Status, answer.text)
	}
}

// startGlewlwyd starts it with a new database, in which vcn is a client. It returns its administrator.
func (s *site) startGlewlwyd() *visitor {
	files := s.terminal()
	db := files.file("db", "")
	s.check(s.command("sqlite3", db, "PRAGMA synchronous=off", ".read /usr/share/dbconfig-common/data/glewlwyd/install/sqlite3",
		`UPDATE g_user_module_instance SET gumi_parameters = '{"use-glewlwyd-connection":true,"data-format":{"groups":{"multiple":true,"read":true,"write":true}}}'`).Run())
	s.serve(glewlwydURL+"/config", "glewlwyd", "--config-file="+files.file("glewlwyd.conf", fmt.Sprintf(`port=4593
bind_address="127.0.0.1"
external_url=%q
login_url="login.html"
api_prefix="api"
log_mode="console"
log_level="WARNING"
cookie_secure=0
user_module_path="/usr/lib/glewlwyd/user"
client_module_path="/usr/lib/glewlwyd/client"
user_auth_scheme_module_path="/usr/lib/glewlwyd/scheme"
plugin_module_path="/usr/lib/glewlwyd/plugin"
database={type="sqlite3"; path=%q;}
`, glewlwydURL, db)))
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	s.check(err)
	public, err := x509.MarshalPKIXPublicKey(key.Public())
	s.check(err)
	admin := s.visitor()
	admin.send("POST", "/auth/", `{"username":"admin","password":"password"}`) // as its manual gives them for a new database
	admin.send("POST", "/mod/plugin/", fmt.Sprintf(`{"module":"oidc","name":"oidc","parameters":{"iss":%q,"jwt-type":"rsa","jwt-key-size":"256","key":%q,"cert":%q,
		"access-token-duration":600,"jwks-show":true,"auth-type-code-enabled":true,"pkce-allowed":true,"pkce-required":true,"name-claim":"mandatory","email-claim":"mandatory",
		"claims":[{"name":"groups","user-property":"groups","type":"string","mandatory":true}]}}`, s.issuer,
		pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}), pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: public})))
	admin.send("POST", "/client/", fmt.Sprintf(`{"client_id":"vcn","enabled":true,"confidential":true,"client_secret":"secret","scope":[],
		"token_endpoint_auth_method":["client_secret_basic"],"authorization_type":["code"],"redirect_uri":[%q]}`, s.byAddress+api.PageCallback))
	return admin
}

// initVcnd founds a site of one host, and returns its vcnd.yaml. It boots no node, so it has neither a libvirtd nor an init.
func (s *site) initVcnd() (config string) {
	files := s.terminal()
	chain, key := s.certificate(publicCA)
	config = files.file("vcnd.yaml", fmt.Sprintf(`name: h0
address: 127.0.0.1
classes: [compute]
logLevel: warn
dataDir: %s/data
images: {dir: %[1]s/images, cache: %[1]s/cache, init: /bin/true}
libvirt: {socket: %[1]s/none}
network: {driver: vxlan, underlay: lo}
pages: {certFile: %s, keyFile: %s}
login:
  provider: {issuer: %q, name: Glewlwyd, clientID: vcn, clientSecretFile: %s, operatorGroups: [staff], groupsFor: 7d, trustedMailDomains: [example.org]}
`, files.env["HOME"], files.file("cert", string(chain)), files.file("key", string(key)), s.issuer, files.file("secret", "secret")))
	s.check(s.command(vcnd, "init", "--config="+config, "--name=lab", "--expect=1", "--public-pool=192.0.2.10-192.0.2.99/24", "--token-file="+filepath.Join(files.env["HOME"], "token")).Run())
	return config
}

func (s *site) command(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(s.t.Context(), args[0], args[1:]...)
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = s.t.Output(), s.t.Output(), &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return cmd
}

// serve runs a server until stop is called or the test ends, and waits until it answers at an address.
func (s *site) serve(address string, args ...string) (stop func()) {
	cmd, ended := s.command(args...), make(chan struct{})
	s.check(cmd.Start())
	go func() { cmd.Wait(); close(ended) }()
	s.t.Cleanup(func() { <-ended })
	for v, limit := s.visitor(), time.After(time.Minute); ; {
		resp, err := v.http.Get(address)
		if err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusOK {
			return func() { s.check(cmd.Process.Signal(syscall.SIGTERM)); <-ended }
		}
		select {
		case <-ended:
			s.t.Fatalf("%s has ended: %v", args[0], cmd.ProcessState)
		case <-limit:
			s.t.Fatalf("%s does not answer: %v", address, err)
		case <-time.After(100 * time.Millisecond):
		}
	}
}
