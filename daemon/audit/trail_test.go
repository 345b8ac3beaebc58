package audit

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/internal/hostroute"
)

// peer is one member of a group whose hosts reach each other without sockets.
type peer struct {
	*Trail
	t       *testing.T
	state   *fsm.FSM
	mux     *hostroute.Mux
	group   map[string]*peer
	name    string
	off     atomic.Bool // the others neither see nor reach it
	outside bool
}

func newGroup(t *testing.T, names ...string) map[string]*peer {
	group := map[string]*peer{}
	for _, name := range names {
		p := &peer{t: t, state: fsm.New(slog.New(slog.DiscardHandler)), mux: hostroute.NewMux(identify), group: group, name: name}
		p.Trail = New(Config{Path: filepath.Join(t.TempDir(), "audit.db"), State: p.state.View, Peers: p})
		p.state.SetWitness(p.Witness)
		p.Register(p.mux)
		t.Cleanup(func() { p.Close() })
		group[name] = p
	}
	return group
}

func (p *peer) Others() (names []string) {
	for name, o := range p.group {
		if o != p && !o.off.Load() && !o.outside && !p.off.Load() {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// identify lets every host pass for a peer, as during an upgrade.
func identify(r *http.Request) (hostroute.Sender, bool) {
	return hostroute.Sender{Host: r.RemoteAddr, Peer: true, Leads: r.RemoteAddr == "leader"}, true
}

func (p *peer) HTTPClient(string) *http.Client { return &http.Client{Transport: p} }

func (p *peer) RoundTrip(r *http.Request) (*http.Response, error) {
	rec, in := httptest.NewRecorder(), r.Clone(r.Context())
	in.RemoteAddr = p.name
	p.group[r.URL.Host].mux.ServeHTTP(rec, in)
	return rec.Result(), nil
}

// run starts Run in a bubble of synctest.
func (p *peer) run() {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error)
	go func() { done <- p.Run(ctx) }()
	p.t.Cleanup(func() { cancel(); <-done })
}

func (p *peer) read(q api.AuditQuery) api.AuditList {
	p.t.Helper()
	list, err := p.Read(q, func(string) bool { return true })
	if err != nil {
		p.t.Fatal(err)
	}
	return list
}

func (p *peer) whats(q api.AuditQuery) string {
	p.t.Helper()
	var whats []string
	for _, e := range p.read(q).Items {
		whats = append(whats, e.What)
	}
	return strings.Join(whats, " ")
}

func (p *peer) note(what string) {
	p.Note(context.Background(), api.AuditEntry{Who: "Ana", What: what})
}

func refusal(who, from string) api.AuditEntry {
	return api.AuditEntry{Who: who, Token: who, From: from, What: "try", Refusal: &api.AuditRefusal{Status: 401, Detail: "no"}}
}

func TestPeersEndUpWithTheSameTrail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(t, "leader", "voter", "late")
		g["late"].off.Store(true)
		for _, p := range g {
			p.run()
		}
		command := fsm.Applied{Index: 7, Time: time.Now(), Command: "Formed"}
		for _, name := range []string{"leader", "voter", "voter"} { // a restart replays the log
			g[name].Witness(command)
		}
		time.Sleep(2 * time.Hour)
		g["leader"].note("console")
		if got := g["voter"].whats(api.AuditQuery{}); got != "console formed" {
			t.Errorf("when the note returns, the voter has %q", got)
		}
		time.Sleep(time.Second)
		g["leader"].Refuse(refusal("", "192.0.2.9"))
		time.Sleep(time.Second)
		g["leader"].off.Store(true)
		g["late"].note("snapshot")
		g["late"].off.Store(false)
		time.Sleep(2 * lookEvery)
		for _, name := range []string{"voter", "late"} {
			if got := g[name].whats(api.AuditQuery{}); got != "snapshot try console formed" {
				t.Errorf("without the leader, %s has %q", name, got)
			}
		}
	})
}

func TestAHostOutsideTheGroupNeitherReadsNorWrites(t *testing.T) {
	g := newGroup(t, "voter", "other")
	g["other"].outside = true
	g["voter"].note("real")
	g["other"].note("forged")
	if err := g["other"].fetch(t.Context(), "voter"); err == nil || g["voter"].whats(api.AuditQuery{}) != "real" || g["other"].whats(api.AuditQuery{}) != "forged" {
		t.Errorf("fetching answers %v, and the voter has %q", err, g["voter"].whats(api.AuditQuery{}))
	}
}

func TestAFloodOfRefusalsIsCountedAndHidesNobodyElse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newGroup(t, "h")["h"]
		p.run()
		const flood = 1000
		for i := range flood {
			p.Refuse(refusal("", fmt.Sprintf("10.0.%d.%d", i/250, i%250)))
			p.Refuse(refusal("loud", "192.0.2.1"))
		}
		p.Refuse(refusal("quiet", "192.0.2.1"))
		time.Sleep(sumsEvery + time.Second)
		all, counted := p.read(api.AuditQuery{Limit: api.AuditLimitMax}).Items, 0
		for _, e := range all {
			counted += max(e.Refusal.Count, 1)
		}
		if most := strangersBurst + oneCallerBurst + 2*(sumsMax+1) + 1; len(all) > most || counted != 2*flood+1 {
			t.Errorf("%d entries stand for %d refusals, want at most %d for %d", len(all), counted, most, 2*flood+1)
		}
		if got := p.read(api.AuditQuery{Who: "quiet"}).Items; len(got) != 1 || got[0].Refusal.Count != 0 {
			t.Errorf("the quiet caller has the entries %+v", got)
		}
	})
}

func TestQueriesSelectAndGoOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, begin := newGroup(t, "h")["h"], time.Now()
		for _, what := range []string{"a", "b", "c"} {
			p.note(what)
			time.Sleep(time.Hour)
		}
		first := p.read(api.AuditQuery{Limit: 2})
		for want, q := range map[string]api.AuditQuery{
			"c b a": {Who: "ANA", Until: begin.AddDate(5000, 0, 0)}, "c b": {Limit: 2}, "a": {Before: first.Next},
			"b": {From: begin.Add(time.Hour), Until: begin.Add(2 * time.Hour)}, "": {Refused: true},
		} {
			if got := p.whats(q); got != want {
				t.Errorf("%+v selects %q, want %q", q, got, want)
			}
		}
	})
}

func TestOldEntriesGoAndDoNotComeBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(t, "h", "other")
		p := g["h"]
		for _, what := range []string{"a", "b", "c"} {
			p.note(what)
			time.Sleep(keepDefault * 2 / 3)
		}
		tick, _ := fsm.Encode(fsm.ClockAdvance{}, time.Now().Add(-keepDefault/2))
		p.state.ApplyCommand(1, tick)
		for _, want := range []string{"c b", "c"} {
			if err := p.trim(); err != nil || p.fetch(t.Context(), "other") != nil || p.whats(api.AuditQuery{}) != want {
				t.Errorf("the trail is %q, want %q: %v", p.whats(api.AuditQuery{}), want, err)
			}
			p.cfg.BytesMax = 1
		}
	})
}

func TestEntriesWaitWhileTheFileCannotBeWritten(t *testing.T) {
	p := newGroup(t, "h")["h"]
	if err := os.WriteFile(p.cfg.Path, []byte(strings.Repeat("damaged ", 4096)), 0o600); err != nil {
		t.Fatal(err)
	}
	if p.note("a"); p.Warning() == "" {
		t.Error("there is no warning")
	}
	if got := p.whats(api.AuditQuery{}); got != "a" || !strings.Contains(p.Warning(), "was damaged") {
		t.Errorf("the new file has %q, and the warning is %q", got, p.Warning())
	}
}

func TestFieldsOfANewTableNeedNoCode(t *testing.T) {
	type part struct {
		Name  string
		Cores int
	}
	type row struct {
		Parts             []part
		Limit             *time.Duration
		Labels            map[string]string
		Pepper            []byte
		ClientSecret      string
		SigningKey        struct{ D string }
		Note              string
		Keys              []string
		Modified, AtIndex uint64
	}
	hour, long := time.Hour, strings.Repeat("k ", valueBytesMax)
	before := &row{Parts: []part{{"a", 1}, {"b", 2}}, Pepper: []byte("x"), Keys: []string{long, "old"}, Modified: 1}
	after := &row{Parts: []part{{"b", 4}}, Limit: &hour, Labels: map[string]string{"rack": "7"}, Pepper: []byte("y"), ClientSecret: "sesame",
		SigningKey: struct{ D string }{"sesame"}, Note: "see https://ana:sesame@example.org", Keys: []string{long, "new"}, Modified: 2, AtIndex: 2}
	var want []api.AuditField
	for _, f := range [][3]string{{"parts[a].cores", "1", ""}, {"parts[b].cores", "2", "4"}, {"limit", "", "1h0m0s"}, {"labels[rack]", "", "7"}, {"pepper", hidden, hidden},
		{"clientSecret", "", hidden}, {"signingKey", "", hidden}, {"note", "", "see …@example.org"}, {"keys", "old, …", "new, …"}} {
		want = append(want, api.AuditField{Name: f[0], Before: f[1], After: f[2]})
	}
	if got, cut := changedFields(before, after); cut || !reflect.DeepEqual(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
	many := &row{Labels: map[string]string{}}
	for i := range 2 * fieldsMax {
		many.Labels[fmt.Sprint(i)] = long
	}
	if got, cut := changedFields(nil, many); !cut || len(got) != fieldsMax || len(got[0].After) > valueBytesMax+len("…") {
		t.Errorf("a large row has %d fields, cut %v", len(got), cut)
	}
}

func TestChangedFieldsOfListsWithEqualEnds(t *testing.T) {
	type item struct {
		Name string
		Size int
	}
	type row struct{ Items []item }
	for _, c := range []struct {
		before, after []item
		want          []api.AuditField
	}{
		{[]item{{"a", 1}, {"b", 2}, {"c", 3}}, []item{{"a", 1}, {"c", 3}}, []api.AuditField{{Name: "items[b].size", Before: "2"}}},
		{[]item{{"a", 1}}, []item{{"a", 1}, {"b", 2}}, []api.AuditField{{Name: "items[b].size", After: "2"}}},
		// Items without names go by their positions, so equal ones at the ends may differ.
		{[]item{{"", 1}, {"", 2}, {"", 3}}, []item{{"", 1}, {"", 3}}, []api.AuditField{{Name: "items[1].size", Before: "2", After: "3"}, {Name: "items[2].size", Before: "3"}}},
	} {
		if got, _ := changedFields(&row{c.before}, &row{c.after}); !reflect.DeepEqual(got, c.want) {
			t.Errorf("from %v to %v: got %q, want %q", c.before, c.after, got, c.want)
		}
	}
}
