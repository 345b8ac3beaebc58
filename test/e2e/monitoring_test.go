//go:build rooted && scenarios

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/test/browser"
	"vcn/test/testbed"
)

// TestMonitoring uses what operators watch a site with: the dashboard, logs in JSON, profiles, and the manual.
func TestMonitoring(t *testing.T) {
	startHosts(t, func(c *testbed.Config) { c.Configure = func(c *config.Config) { c.LogFormat = "json" } })
	ctl(t, "reserve", "lab", "--project", "e2e", "--rolls", "slurm", "--for", "2h", "--user", "alice", "--key", newLogin(t).key+".pub")
	awaitState(t, "lab", api.StateActive, imagesMax+provisionMax)
	step(t, "dashboard", eachQueryOfTheDashboardHasData)
	step(t, "logs", eachLogLineIsJSONWithUniqueKeys)
	step(t, "profiles", func(t *testing.T) {
		typeIn(t, askMax, t.TempDir(), `vcnctl host pprof host4 --kind goroutine
zgrep -q vcn/daemon/agent host4-goroutine.pprof
vcnctl host pprof host1 --seconds 1
zgrep -q nanoseconds host1-cpu.pprof`)
	})
	step(t, "manual", func(t *testing.T) {
		b := browser.Open(t, loginPage())
		b.Press(`footer a[href^="/manual/"]`)
		b.Press(`a[href="concepts.html"]`)
		b.Until(`document.readyState === "complete" && document.title.startsWith("Concepts")`)
		b.EveryLook("manual")
		b.Click("#search")
		b.Type("failover")
		b.Until(`document.querySelector('#results a[href*="howto/lost-host"]')`)
		b.Go("/manual/docs/howto/lost-host.html")
		b.Picture("manual-howto")
	})
}

func eachLogLineIsJSONWithUniqueKeys(t *testing.T) {
	for _, h := range bed.Hosts {
		log, err := os.ReadFile(filepath.Join(h.Dir, "vcnd.log"))
		if err != nil || len(log) == 0 {
			t.Fatalf("the log of %s: %v", h.Name, err)
		}
		for line := range strings.Lines(string(log)) {
			if !json.Valid([]byte(line)) {
				t.Fatalf("this is no JSON: %s", line)
			}
			seen, object := map[json.Token]bool{}, json.NewDecoder(strings.NewReader(line))
			for _, _ = object.Token(); object.More(); _ = object.Decode(new(json.RawMessage)) {
				key, _ := object.Token()
				if seen[key] {
					t.Fatalf("this line has %v twice: %s", key, line)
				}
				seen[key] = true
			}
		}
	}
}

func eachQueryOfTheDashboardHasData(t *testing.T) {
	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	text, err := os.ReadFile("../../docs/reference/dashboard.json")
	if err != nil || json.Unmarshal(text, &dashboard) != nil || len(dashboard.Panels) == 0 {
		t.Fatalf("the dashboard cannot be read: %v", err)
	}
	prometheus := startPrometheus(t)
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			expr := strings.ReplaceAll(target.Expr, "$__rate_interval", "1m")
			until(t, askMax, "data for "+expr, func(context.Context) (bool, string) {
				res, err := http.PostForm(prometheus+"/api/v1/query", url.Values{"query": {expr}})
				if err != nil {
					return false, err.Error()
				}
				defer res.Body.Close()
				var answer struct {
					Error string
					Data  struct{ Result []json.RawMessage }
				}
				err = json.NewDecoder(res.Body).Decode(&answer)
				return len(answer.Data.Result) > 0, fmt.Sprint(answer.Error, err)
			})
		}
	}
}

// startPrometheus scrapes all hosts as docs/howto/monitor.md says, and returns the address of its API.
func startPrometheus(t *testing.T) string {
	dir := t.TempDir()
	var targets []string
	for _, h := range bed.Hosts {
		targets = append(targets, `"`+h.API()+`"`)
	}
	typeIn(t, askMax, dir, `vcnctl token create --kind operator --role metrics >token
vcnctl ca >ca.pem
echo 'scrape_configs: [{job_name: vcn, scheme: https, scrape_interval: 5s, authorization: {credentials_file: token},
  tls_config: {ca_file: ca.pem}, static_configs: [{targets: [`+strings.Join(targets, ", ")+`]}]}]' >prometheus.yml`)
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	free.Close()
	cmd := exec.CommandContext(t.Context(), "prometheus", "--config.file="+dir+"/prometheus.yml", "--storage.tsdb.path="+dir+"/data",
		"--web.listen-address="+free.Addr().String(), "--log.level=warn")
	cmd.Stderr = t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatalf("%v: deploy/install-deps monitoring installs it", err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
	return "http://" + free.Addr().String()
}
