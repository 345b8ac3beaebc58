package reference

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"html"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/cli"
	"vcn/cluster/pki"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/daemon/webui"
)

// TestCommandOfTheFormBooksTheSame books what a form in the browser says, and then runs the vcnctl
// command and the file that the form shows.
func TestCommandOfTheFormBooksTheSame(t *testing.T) {
	host, token := serveHost(t)
	day := time.Now().UTC().Add(72 * time.Hour)
	for day.Weekday() == time.Saturday || day.Weekday() == time.Sunday { // a series begins on a day of its rule
		day = day.Add(24 * time.Hour)
	}
	start := day.Format("2006-01-02") + "T09:00"
	for name, form := range map[string]url.Values{
		"first": {"workers": {"2"}, "for": {"8h"}, "rolls": {"slurm"}},
		"sizes": {"workers": {"1"}, "title": {"Sizes & more"}, "for": {"1:30"}, "rolls": {"slurm", "python"}, "cpus": {"2"}, "memory": {"1GiB"}, "disk": {"5GiB"}, "fcpus": {"2"}, "fmemory": {"2 GB"}, "fdisk": {"12GiB"},
			"snapshots": {"6 hours"}, "snapshotskeep": {"3"}, "home": {"2GiB"}, "os": {"debian-12"}, "packages": {"gfortran r-base-core"}, "expose": {"443 8000-8010"}, "keeppaths": {"/opt /var/spool/cron"}, "reach": {"192.0.2.7:27000 192.0.2.8"}, "reachfrom": {"none"}, "keepaddress": {"yes"}, "atend": {"park"}, "grace": {"10m"}, "user": {"bob"}, "start": {start}},
		"weekly": {"workers": {"1"}, "for": {"2h"}, "rolls": {"slurm"}, "start": {start}, "repeat": {"FREQ=WEEKLY;BYDAY=MO,TU,WE,TH,FR"}, "times": {"3"}, "partial": {"yes"}},
	} {
		t.Run(name, func(t *testing.T) {
			form.Set("project", "studio")
			form.Set("key", controltest.Key)
			form.Set("name", name+"-form")
			host.post(t, "/reserve", form)
			form.Set("name", name+"-cli")
			page := host.post(t, "/reserve/answer", form)
			found := regexp.MustCompile(`<code>vcnctl (reserve .*?)</code>`).FindStringSubmatch(page)
			file := regexp.MustCompile(`(?s)<pre[^>]*>(.*?)</pre>`).FindStringSubmatch(page)
			if found == nil || file == nil {
				t.Fatalf("there is no command:\n%s", page)
			}
			home := t.TempDir()
			spec := filepath.Join(home, "spec.yaml")
			text := strings.Replace(html.UnescapeString(file[1]), name+"-cli", name+"-file", 1)
			for path, text := range map[string]string{filepath.Join(home, ".ssh", "id_ed25519.pub"): controltest.Key, spec: text} {
				if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			words, err := exec.Command("sh", "-c", "printf '%s\\n' "+html.UnescapeString(found[1])).Output()
			if err != nil {
				t.Fatal(err)
			}
			fromFile := []string{"reserve", "-f", spec}
			if form.Get("partial") != "" {
				fromFile = append(fromFile, "--partial")
			}
			for _, args := range [][]string{strings.Split(strings.TrimSpace(string(words)), "\n"), fromFile} {
				var out bytes.Buffer
				env := map[string]string{"HOME": home, "TZ": "UTC", "USER": "alice", "VCN_HOST": host.URL, "VCN_TOKEN": token}
				if code := cli.Main(context.Background(), args, strings.NewReader(""), &out, &out, func(k string) string { return env[k] }); code != 0 {
					t.Fatalf("%q ends with %d: %s", args, code, out.String())
				}
			}
			want := host.specs(t, name+"-form")
			for _, other := range []string{name + "-cli", name + "-file"} {
				if got := host.specs(t, other); len(got) == 0 || !reflect.DeepEqual(got, want) {
					t.Errorf("%s is\n%+v, the form's is\n%+v", other, got, want)
				}
			}
		})
	}
}

// formHost is a host with pages and the API, over real state and without guests.
type formHost struct {
	*httptest.Server
	token string
}

func serveHost(t *testing.T) (formHost, string) {
	t.Helper()
	rig := controltest.New(t, controltest.Options{Hosts: 6})
	api, err := httpapi.New(rig.Control, httpapi.Config{HostID: controltest.HostID(0), HostName: "h0", State: rig.FSM, Cluster: alone{},
		Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	pages, err := webui.New(webui.Config{API: api.Public(), Name: "h0"})
	if err != nil {
		t.Fatal(err)
	}
	csr, key, err := pki.NewCSR(controltest.HostID(0), "h0")
	if err != nil {
		t.Fatal(err)
	}
	cert, err := rig.CA.SignHost(csr, controltest.HostID(0), "h0", nil, []net.IP{net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	pair, err := tls.X509KeyPair(append(cert, rig.CA.CertPEM...), key)
	if err != nil {
		t.Fatal(err)
	}
	srv := httptest.NewUnstartedServer(pages)
	srv.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	srv.StartTLS()
	srv.Client().Transport.(*http.Transport).TLSClientConfig.InsecureSkipVerify = true // vcnctl checks it
	t.Cleanup(func() { pages.Stop(); srv.Close() })
	return formHost{srv, rig.Operator}, rig.Operator
}

func (h formHost) ask(t *testing.T, req *http.Request) string {
	t.Helper()
	req.Header.Set("Cookie", "__Host-vcn="+h.token)
	req.Header.Set("Authorization", "Bearer "+h.token)
	resp, err := h.Client().Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode >= 400 {
		t.Fatalf("%s answers %d: %s %v", req.URL, resp.StatusCode, text, err)
	}
	return string(text)
}

func (h formHost) post(t *testing.T, path string, form url.Values) string {
	t.Helper()
	req, err := http.NewRequest(http.MethodPost, h.URL+path, strings.NewReader(form.Encode()))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	return h.ask(t, req)
}

// specs returns what was booked under a name and for the dates of its series, without the names.
func (h formHost) specs(t *testing.T, name string) []api.Spec {
	t.Helper()
	req, err := http.NewRequest(http.MethodGet, h.URL+api.PathReservations, nil)
	if err != nil {
		t.Fatal(err)
	}
	var list api.List[api.Reservation]
	if err := json.Unmarshal([]byte(h.ask(t, req)), &list); err != nil {
		t.Fatal(err)
	}
	var out []api.Spec
	for _, r := range list.Items {
		if strings.HasPrefix(r.Name, name) {
			r.Spec.Name = ""
			out = append(out, r.Spec)
		}
	}
	return out
}

// alone is a cluster of hosts in which this one leads.
type alone struct{}

func (alone) IsLeader() bool                     { return true }
func (alone) IsPeer() bool                       { return true }
func (alone) Barrier(context.Context) error      { return nil }
func (alone) Leader() (string, string, bool)     { return controltest.HostID(0), "", true }
func (alone) LastContact() (time.Duration, bool) { return 0, true }
func (alone) StateAge() (time.Duration, bool)    { return 0, true }
func (alone) VerifyLeader(context.Context) error { return nil }
func (alone) HTTPClient(string) *http.Client     { return http.DefaultClient }
func (alone) DialContext(context.Context, string) (net.Conn, error) {
	return nil, errors.New("there is no other host")
}
func (alone) Members() []httpapi.Member { return nil }
