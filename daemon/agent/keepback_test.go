package agent

import (
	"path/filepath"
	"slices"
	"testing"

	"vcn/fsm"
)

// After the Raft group was founded anew, what the state does not know any more stays until
// somebody allows its removal, also over a restart of vcnd.
func TestHostKeepsWhatARestoredStateDoesNotKnow(t *testing.T) {
	dir := t.TempDir()
	removal := func(id string) action {
		return action{key: "volume/" + id, removes: true, run: removeVolume(id), object: fsm.Object{Kind: fsm.KindVolume, ID: id, State: fsm.ObjStopping}}
	}
	begin := func() *Agent {
		kept, err := loadKept(hostFiles{}, filepath.Join(dir, "kept.json"))
		if err != nil {
			t.Fatal(err)
		}
		return &Agent{cfg: Config{DataDir: dir, Files: hostFiles{}}, kept: kept}
	}
	// removed returns what the host would remove with this assignment.
	removed := func(a *Agent, as fsm.Assignment, ids ...string) (out []string) {
		t.Helper()
		var acts []action
		for _, id := range ids {
			acts = append(acts, removal(id))
		}
		if err := a.keepBack(as, acts); err != nil {
			t.Fatal(err)
		}
		for _, act := range acts {
			if act.run != nil {
				out = append(out, act.object.ID)
			} else if act.object.State != fsm.ObjKept {
				t.Errorf("%s is %s", act.object.ID, act.object.State)
			}
		}
		return out
	}
	a := begin()
	for _, step := range []struct {
		what  string
		as    fsm.Assignment
		ids   []string
		want  []string
		again bool
	}{
		{what: "the first group of all", as: fsm.Assignment{Version: 5}, ids: []string{"old"}, want: []string{"old"}},
		{what: "a new group", as: fsm.Assignment{Version: 100, Era: 1}, ids: []string{"a", "b"}},
		{what: "after a restart", as: fsm.Assignment{Version: 101, Era: 1}, ids: []string{"a", "b"}, again: true},
		{what: "what began later goes as ever", as: fsm.Assignment{Version: 102, Era: 1}, ids: []string{"a", "new"}, want: []string{"new"}},
		{what: "what runs elsewhere now", as: fsm.Assignment{Version: 103, Era: 1, Moved: []string{"b"}}, ids: []string{"a", "b"}, want: []string{"b"}},
		{what: "an earlier permission", as: fsm.Assignment{Version: 104, Era: 1, Allowed: 99}, ids: []string{"a"}},
		{what: "a permission", as: fsm.Assignment{Version: 105, Era: 1, Allowed: 105}, ids: []string{"a"}, want: []string{"a"}},
		{what: "another group", as: fsm.Assignment{Version: 200, Era: 2, Allowed: 105}, ids: []string{"c"}},
	} {
		if step.again {
			a = begin()
		}
		if got := removed(a, step.as, step.ids...); !slices.Equal(got, step.want) {
			t.Errorf("%s: it removes %v, want %v", step.what, got, step.want)
		}
	}
}
