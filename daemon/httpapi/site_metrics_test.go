package httpapi_test

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

// scrape reads a host's metrics: values by name with labels.
func (w *world) scrape(hostID, token string) (text string, values map[string]string) {
	w.t.Helper()
	a := w.ask(hostID, token, "GET", api.PathMetric, nil)
	if a.status != 200 {
		w.t.Fatalf("%s answers %d: %s", hostID, a.status, a.body)
	}
	values = map[string]string{}
	for line := range strings.Lines(string(a.body)) {
		if i := strings.LastIndexByte(line, ' '); i > 0 && line[0] != '#' {
			values[line[:i]] = strings.TrimSpace(line[i:])
		}
	}
	return string(a.body), values
}

func TestMetricsShowNodesToThoseWhoMaySeeThem(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	r, _ := lab(w)
	metered(w, r)
	studio, forge, join := w.token(api.TokenProject, "studio"), w.token(api.TokenProject, "forge"), w.token(api.TokenJoin, "")
	const theirs = `vcn_node_cpu_seconds_total{cluster="secret",node="compute-0",project="forge"}`
	for i, n := range r.Nodes {
		host, _ := w.rig.FSM.View().HostByName(n.Host)
		ours := fmt.Sprintf(`vcn_node_cpu_seconds_total{cluster="lab",node="%s",project="studio"}`, n.Name)
		for token, sees := range map[string][2]bool{w.rig.Operator: {true, true}, studio.Secret: {true, false}, forge.Secret: {false, true}, "": {false, false}} {
			_, got := w.scrape(host.ID, token)
			if _, ok := got[theirs]; ok != sees[1] {
				t.Errorf("%.20s sees forge's node: %v", token, ok)
			}
			if v, ok := got[ours]; ok != sees[0] || ok && v != fmt.Sprint(i) {
				t.Errorf("%.20s sees %s of studio: %v, %s", token, n.Name, ok, v)
			}
			if _, ok := got[`vcn_hosts{status="alive"}`]; ok != (token == w.rig.Operator && host.ID == controltest.HostID(0)) {
				t.Errorf("%.20s sees the cluster of hosts at %s: %v", token, host.ID, ok)
			}
			if got["vcn_leader"] == "" {
				t.Errorf("%.20s does not see what everybody may", token)
			}
		}
	}
	for name, c := range map[string]struct {
		token  string
		status int
	}{"a join token": {join.Secret, 403}, "no token of vcn": {"secret", 401}, "a wrong token": {studio.Secret[:len(studio.Secret)-2] + "zz", 401}} {
		if a := w.ask(controltest.HostID(0), c.token, "GET", api.PathMetric, nil); a.status != c.status {
			t.Errorf("%s: %d, want %d", name, a.status, c.status)
		}
	}
}

func TestMetricsAreThereWhileTheHypervisorIsNot(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	_, got := w.scrape(controltest.HostID(0), w.rig.Operator)
	if got["vcn_meters_up"] != "0" || got["vcn_leader"] != "1" {
		t.Errorf("it shows %v", got)
	}
}

// TestHostsOutsideTheRaftGroupAskWhoseTokenItIs: they have no state of their own.
func TestHostsOutsideTheRaftGroupAskWhoseTokenItIs(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	r, _ := lab(w)
	far := w.add("h-far", &controltest.Rig{FSM: fsm.New(slog.New(slog.DiscardHandler)), Control: w.rig.Control}, false)
	metered(w, r)
	studio := w.token(api.TokenProject, "studio")
	const theirs = `vcn_node_cpu_seconds_total{cluster="secret",node="compute-0",project="forge"}`
	see := func(token string, want bool) {
		t.Helper()
		if _, got := w.scrape(far.id, token); (got[theirs] != "") != want {
			t.Errorf("%.20s sees forge's node: %v", token, !want)
		}
	}
	see(w.rig.Operator, true)
	see(studio.Secret, false)
	if a := w.ask(far.id, studio.Secret+"1", "GET", api.PathMetric, nil); a.status != 401 {
		t.Errorf("a wrong token: %d", a.status)
	}
	w.setLeader("")
	see(w.rig.Operator, true)
	if a := w.ask(far.id, studio.Secret+"1", "GET", api.PathMetric, nil); a.status != 503 {
		t.Errorf("a token that nobody can look at: %d", a.status)
	}
}

// standingCluster starts a cluster of the project forge that has only extra workers.
func standingCluster(w *world) {
	spec := controltest.Spec("queue", 1)
	spec.Project, spec.Workers = "forge", []api.WorkerGroup{{UpTo: 3}}
	w.reserve(spec)
	w.rig.Settle()
}

func TestOnlyOperatorsGetMetricsOfShares(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	standingCluster(w)
	w.rig.ReportNodes(func(o *model.Object) { o.Queue = "jobs 2 1 0 0 0 600" })
	if _, err := w.rig.Control.Step(t.Context()); err != nil {
		t.Fatal(err)
	}
	const labels = `{project="forge",resource="cores"}`
	_, got := w.scrape(controltest.HostID(0), w.rig.Operator)
	if share, used := got["vcn_project_extra_share"+labels], got["vcn_project_extra_used"+labels]; share != "47" || used != "2" {
		t.Errorf("its extra workers have %q of %q cores, want 2 of all but the frontend's", used, share)
	}
	if text, _ := w.scrape(controltest.HostID(0), w.token(api.TokenProject, "studio").Secret); strings.Contains(text, "forge") {
		t.Error("another project learns of it")
	}
}

func TestMetricsOfTheClusterOfHosts(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	r, _ := lab(w)
	w.reserve(later("soon", "studio", 1, 48*time.Hour, "1h"))
	decode[api.Volume](t, w.op("POST", api.PathVolumes, api.VolumeRequest{Name: "course", Project: "studio", Size: 10 * api.GiB, For: "180d"}), 201)
	_, got := w.scrape(controltest.HostID(0), w.rig.Operator)
	hosts := decode[api.List[api.Host]](t, w.op("GET", api.PathHosts, nil), 200).Items
	want := map[string]string{
		`vcn_hosts{status="alive"}`: "3", `vcn_hosts{status="dead"}`: "0",
		`vcn_reservations{state="active"}`: "1", `vcn_reservations{state="booked"}`: "1", `vcn_reservations{state="parked"}`: "0",
		`vcn_volumes`: fmt.Sprint(len(r.Nodes)), `vcn_data_volumes`: "1", `vcn_data_volume_bytes`: fmt.Sprint(float64(10 << 30)),
	}
	for _, h := range hosts {
		want[`vcn_host_cpus{host="`+h.Name+`"}`] = fmt.Sprint(h.CPUs)
		want[`vcn_host_free_cpus{host="`+h.Name+`"}`] = fmt.Sprint(h.FreeCPUs)
	}
	for _, p := range w.rig.FSM.View().PoolUses() {
		if p.Free != p.Size-1 {
			t.Errorf("one cluster runs, and of %d %ss %d are free", p.Size, p.Kind, p.Free)
		}
		want[`vcn_pool_free{kind="`+p.Kind+`"}`] = fmt.Sprint(p.Free)
	}
	if got[`vcn_reservations{state="ready"}`] == "1" { // the lab may not have begun
		want[`vcn_reservations{state="active"}`] = "0"
	}
	for name, value := range want {
		if got[name] != value {
			t.Errorf("%s is %q, want %s", name, got[name], value)
		}
	}
	if got[`vcn_provisioning_seconds{quantile="1"}`] == "" {
		t.Error("it does not say how long provisioning took")
	}
}

const metricsIntro = `# Metrics

Written by ` + "`make update`" + `; do not edit.

Each host serves metrics in the Prometheus format at ` + "`https://HOST:7443/metrics`" + `.
[Monitoring](../howto/monitor.md) shows how to collect them, and links to alert rules.
Besides the metrics on this page, vcnd exports the standard metrics of Go programs, whose names begin with
` + "`go_`" + ` or ` + "`process_`" + `.

The token of the request decides which metrics a host returns:

| token | metrics |
|---|---|
| none | The host returns only the metrics that are marked "anybody". |
| a project's token | The host also returns the metrics of the project's nodes that run on it. The leader adds the update metrics of all the project's nodes. |
| an operator's token | The host also returns the metrics of all nodes that run on it. The leader adds the metrics of the whole site, and the update metrics of all nodes. |

| metric | type | labels | visible to | meaning |
|---|---|---|---|---|
`

var (
	metricLine = regexp.MustCompile(`(?m)^# HELP (vcn_\S+) (.*)\n# TYPE \S+ (\S+)\n\w+?(?:_bucket)?(?:\{(.*)\})? `)
	labelName  = regexp.MustCompile(`(\w+)="`)
	metricName = regexp.MustCompile(`\bvcn_[a-z_]+`)
)

// TestMetricsPageIsFresh writes the page from what hosts answer, and checks the names in the
// alert rules and in docs/howto/monitor.md.
func TestMetricsPageIsFresh(t *testing.T) {
	w := newWorld(t, controltest.Options{Backups: func(context.Context, string) ([]api.Backup, error) { return nil, nil }}, 1)
	r, _ := lab(w)
	metered(w, r)
	standingCluster(w)
	project := w.token(api.TokenProject, "studio").Secret
	rows := map[string]string{}
	for _, who := range []struct{ name, token string }{{"operators", w.rig.Operator}, {"a node's project", project}, {"anybody", ""}} {
		text, _ := w.scrape(controltest.HostID(0), who.token)
		for _, m := range metricLine.FindAllStringSubmatch(text, -1) {
			var labels []string
			for _, l := range labelName.FindAllStringSubmatch(m[4], -1) {
				if l[1] != "le" {
					labels = append(labels, "`"+l[1]+"`")
				}
			}
			rows[m[1]] = fmt.Sprintf("| `%s` | %s | %s | %s | %s |\n", m[1], m[3], strings.Join(labels, ", "), who.name, m[2])
		}
	}
	page := metricsIntro
	for _, name := range slices.Sorted(maps.Keys(rows)) {
		page += rows[name]
	}
	const file = "../../docs/reference/metrics.md"
	if *update {
		if err := os.WriteFile(file, []byte(page), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if have, err := os.ReadFile(file); err != nil || string(have) != page {
		t.Errorf("docs/reference/metrics.md is stale (%v): make update", err)
	}
	for _, file := range []string{"docs/howto/monitor.md", "docs/reference/alerts.yaml"} {
		text, err := os.ReadFile("../../" + file)
		if err != nil {
			t.Fatal(err)
		}
		used := metricName.FindAllString(string(text), -1)
		for _, name := range used {
			if rows[name] == "" {
				t.Errorf("%s uses %s, which there is not", file, name)
			}
		}
		if len(used) == 0 {
			t.Errorf("%s names no metric", file)
		}
	}
}
