package browser

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"
)

// firefoxPreferences send all requests to a proxy on the port that they are formatted with.
const firefoxPreferences = `user_pref("network.proxy.type", 1);
user_pref("network.proxy.http", "127.0.0.1");
user_pref("network.proxy.http_port", %[1]d);
user_pref("network.proxy.ssl", "127.0.0.1");
user_pref("network.proxy.ssl_port", %[1]d);
user_pref("network.proxy.allow_hijacking_localhost", true);
user_pref("network.proxy.allow_bypass", false);
user_pref("network.proxy.failover_direct", false);
user_pref("network.dns.forceResolve", "127.0.0.1");
user_pref("network.dns.native_https_query", false);
user_pref("network.trr.mode", 5);
user_pref("network.connectivity-service.enabled", false);
user_pref("network.captive-portal-service.enabled", false);
`

// firefox drives one tab by WebDriver BiDi. Debian has no geckodriver, and Firefox speaks this protocol itself.
type firefox struct {
	t      testing.TB
	ws     *websocket.Conn
	tab    string
	lastID int
}

// bidiResult has the fields of all results that are read.
type bidiResult struct {
	Context          string
	Result           struct{ Value string }
	ExceptionDetails struct{ Text string }
}

// OpenFirefox is Open for Firefox.
func OpenFirefox(t testing.TB, link string) Tab {
	t.Helper()
	at, err := url.Parse(link)
	if err != nil {
		t.Fatal(err)
	}
	f := &firefox{t: t}
	if f.ws, _, err = websocket.Dial(t.Context(), startFirefox(t, startProxy(t, at))+"/session", nil); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.ws.CloseNow() })
	f.ws.SetReadLimit(-1)
	f.must("session.new", `{"capabilities": {"alwaysMatch": {"acceptInsecureCerts": true}}}`)
	f.tab = f.must("browsingContext.create", `{"type": "tab"}`).Context
	f.must("browsingContext.navigate", fmt.Sprintf(`{"context": %q, "url": %q, "wait": "interactive"}`, f.tab, link))
	return Tab{t, f}
}

// startProxy returns the port of a proxy that leads the site's name, and those below localhost, to the site.
func startProxy(t testing.TB, site *url.URL) int {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		isOurs := r.Host == site.Host || strings.HasSuffix(r.URL.Hostname(), ".localhost")
		if r.Method != http.MethodConnect || !isOurs {
			http.Error(w, "the test reaches only its own host", http.StatusForbidden)
			return
		}
		browser, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			return
		}
		defer browser.Close()
		host, err := net.Dial("tcp", site.Host)
		if err != nil {
			return
		}
		fmt.Fprint(browser, "HTTP/1.1 200 OK\r\n\r\n")
		go func() {
			_, _ = io.Copy(host, browser)
			host.Close()
		}()
		_, _ = io.Copy(browser, host)
	}))
	t.Cleanup(proxy.Close)
	return proxy.Listener.Addr().(*net.TCPAddr).Port
}

// startFirefox returns the address of its websocket.
func startFirefox(t testing.TB, proxyPort int) string {
	profile := t.TempDir()
	if err := os.WriteFile(filepath.Join(profile, "user.js"), fmt.Appendf(nil, firefoxPreferences, proxyPort), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "firefox-esr", "--headless", "--profile", profile, "--remote-debugging-port", "0")
	cmd.Env, cmd.SysProcAttr = append(os.Environ(), "HOME="+profile), &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	said, _ := cmd.StderrPipe() // or Start fails
	if err := cmd.Start(); err != nil {
		t.Fatalf("%v: deploy/install-deps firefox installs it", err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
	for lines := bufio.NewScanner(said); lines.Scan(); {
		if address, found := strings.CutPrefix(lines.Text(), "WebDriver BiDi listening on "); found {
			go io.Copy(io.Discard, said)
			return address
		}
		t.Log(lines.Text())
	}
	t.Fatal("Firefox has ended")
	return ""
}

// call sends a command. No event is subscribed to, so the next message is its answer.
func (f *firefox) call(method, params string) (bidiResult, error) {
	ctx, cancel := context.WithTimeout(f.t.Context(), patience)
	defer cancel()
	f.lastID++
	var answer struct {
		Error, Message string
		Result         bidiResult
	}
	err := f.ws.Write(ctx, websocket.MessageText, fmt.Appendf(nil, `{"id": %d, "method": %q, "params": %s}`, f.lastID, method, params))
	if err == nil {
		err = wsjson.Read(ctx, f.ws, &answer)
	}
	if failure := answer.Error + answer.Result.ExceptionDetails.Text; failure != "" {
		err = fmt.Errorf("%s: %s %s", method, failure, answer.Message)
	}
	return answer.Result, err
}

func (f *firefox) must(method, params string) bidiResult {
	f.t.Helper()
	result, err := f.call(method, params)
	if err != nil {
		f.t.Fatal(err)
	}
	return result
}

func quoteJSON(text string) string {
	quoted, _ := json.Marshal(text)
	return string(quoted)
}

func (f *firefox) evaluate(script string) (string, error) {
	r, err := f.call("script.evaluate", fmt.Sprintf(`{"target": {"context": %q}, "awaitPromise": false, "expression": %s}`, f.tab, quoteJSON(script)))
	return r.Result.Value, err
}

func (f *firefox) performActions(device string, actions ...string) {
	f.t.Helper()
	f.must("input.performActions", fmt.Sprintf(`{"context": %q, "actions": [{"type": %q, "id": %[2]q, "actions": [%s]}]}`, f.tab, device, strings.Join(actions, ",")))
}

func (f *firefox) Click(selector string) {
	f.t.Helper()
	move := Tab{f.t, f}.Text(`{const box = document.querySelector(` + quoteJSON(selector) + `).getBoundingClientRect();
		JSON.stringify({type: "pointerMove", x: box.x + box.width / 2 | 0, y: box.y + box.height / 2 | 0})}`)
	f.performActions("pointer", move, `{"type": "pointerDown", "button": 0}`, `{"type": "pointerUp", "button": 0}`)
}

func (f *firefox) Insert(text string) {
	f.t.Helper()
	Tab{f.t, f}.JS("document.execCommand('insertText', false, " + quoteJSON(text) + ")")
}

func (f *firefox) Type(keys string) {
	f.t.Helper()
	const enter = "\ue006"
	var actions []string
	for _, key := range strings.ReplaceAll(keys, "\r", enter) {
		actions = append(actions, fmt.Sprintf(`{"type": "keyDown", "value": %s}, {"type": "keyUp", "value": %[1]s}`, quoteJSON(string(key))))
	}
	f.performActions("key", actions...)
}
