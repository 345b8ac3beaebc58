package audit

import (
	"fmt"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

func commandAt(index uint64, tokens int) model.AuditedCommand {
	c := model.AuditedCommand{Entry: api.AuditEntry{Index: index, Time: time.Unix(int64(index), 0), Who: "Ana"}}
	for i := range tokens {
		c.Access = append(c.Access, model.AccessChange{Grant: model.Grant{Kind: model.GrantToken, Object: fmt.Sprint("<", i)}, Narrows: true})
	}
	return c
}

func TestOnlyTheLeaderFetchesLostCommandsAlsoFromOutsideTheGroup(t *testing.T) {
	g := newGroup(t, "leader", "former", "new")
	for _, p := range g {
		p.outside = p.name != "leader"
		p.RegisterLost(p.mux)
	}
	for index := range uint64(5) {
		c := commandAt(index+1, 0)
		c.Entry.What = fmt.Sprint(index + 1)
		c.Entry.Request = fmt.Sprintf("%*s", partBytes/2, "")
		if err := g["former"].store.add([]record{newRecord(storedEntry{AuditEntry: c.Entry}, 0)}); err != nil {
			t.Fatal(err)
		}
	}
	lost := model.LostLog{{After: 1, Before: 5}}
	for host, want := range map[string]bool{"former": true, "new": false} {
		if survived, err := g["leader"].FetchLost(t.Context(), host, lost); survived != want || err != nil {
			t.Errorf("%s has a trail: %t, %v", host, survived, err)
		}
	}
	if got := g["leader"].whats(api.AuditQuery{}); got != "4 3 2" {
		t.Errorf("the leader has the entries %q", got)
	}
	if _, err := g["new"].FetchLost(t.Context(), "former", lost); err == nil {
		t.Error("a host that does not lead reads the trail")
	}
}

func TestChangesOfAccessAreStoredUncutAndCountOnlyWithTheSitesKey(t *testing.T) {
	site, other := model.SiteKeys{CAKey: []byte("site")}, model.SiteKeys{CAKey: []byte("other")}
	c := commandAt(1, 3*changesMax)
	c.Entry.Changes = []api.AuditChange{{Kind: "token", ID: "shown", Effect: removed}}
	for name, test := range map[string]struct {
		stored  storedEntry
		changes int
		partial bool
	}{
		"the site's key": {storedCommand(c, site), len(c.Access), false},
		"another key":    {storedCommand(c, other), 1, true},
		"no key":         {storedCommand(c, model.SiteKeys{}), 1, true},
		"release 0.4":    {storedEntry{AuditEntry: c.Entry}, 1, true},
	} {
		e, err := newRecord(test.stored, 0).entry()
		if err != nil {
			t.Fatal(err)
		}
		if got := e.command(model.Keyring{Used: site}); len(got.Access) != test.changes || got.Partial != test.partial {
			t.Errorf("%s: %d changes, partial is %t", name, len(got.Access), got.Partial)
		}
	}
}
