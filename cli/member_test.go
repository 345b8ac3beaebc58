package cli

import (
	"testing"

	"vcn/api"
)

func TestMembersAreAddedListedAndRemoved(t *testing.T) {
	h := newRealHost(t)
	h.says(t, "member list", 2, "--project")
	h.says(t, "project create physics", 0)
	h.Person("ana")
	h.says(t, "member add ana@example.org --role manager", 0, `^Dr ana \(ana\) is a manager\.`)
	h.says(t, "member add lab/7 --budget 200h/month", 0, "nobody has logged in under this name yet", `^lab/7 is a member\.`)
	h.says(t, "member add ana --role king", 2, "viewer, member or manager")
	h.says(t, "member add ana --project nowhere", 4, "there is no project nowhere")
	h.says(t, "member list", 0, `^ana +Dr ana +ana@example.org +manager`, `^lab/7 +\(no login yet\) .*member .*200h/month`)
	h.says(t, "project show", 0, `^Managers: +Dr ana`)
	h.says(t, "member remove lab/7", 0, `^lab/7 is removed\.`)
	h.says(t, "member remove lab/7", 4, "has no member lab/7")
}

func TestApplyingAProjectReplacesItsMembers(t *testing.T) {
	h := newRealHost(t)
	apply := func(members string) string {
		return "project apply -f " + h.file(t, "p.yaml", "name: physics\n"+members)
	}
	h.says(t, apply("members: [{subject: ana, role: manager}, {subject: ben}]"), 0, `^Managers: +ana`, `^Members: +ben`)
	before := h.FSM.View().Index()
	h.says(t, apply("members: [{subject: ben, role: member}, {subject: ana, role: manager}]"), 0)
	h.says(t, apply(""), 0, `^Members: +ben`)
	if after, _ := h.FSM.View().Project("physics"); after.Modified > before {
		t.Errorf("the same members were written again at %d", after.Modified)
	}
	h.says(t, apply("members: [{subject: ben}, {subject: ben}]"), 2, "each person once")
	h.says(t, apply(`members: [{subject: "ben "}]`), 2, "no space at either end")
	h.says(t, apply(`groups: [{group: "staff "}]`), 2, "no space at either end")
	h.says(t, apply("members: []"), 0)
	if left := h.FSM.View().Members("physics"); len(left) > 0 {
		t.Errorf("%+v are left", left)
	}
}

func TestMembersGetAccountsByFlags(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.says(t, "project create physics", 0)
		h.Member("physics", "ana", api.RoleMember)
		h.Member("physics", "ben", api.RoleMember)
		h.says(t, "reserve lab --project physics --start 2035-03-01T09:00Z --for 1h --members cleo", 2, "no member of project physics has the account name cleo")
		h.says(t, "reserve lab --project physics --start 2035-03-01T09:00Z --for 1h --members ana", 0)
		h.says(t, "user add lab --all-members", 0)
		h.says(t, "user add lab --members ben --admin", 0)
		h.says(t, "user list lab", 0, `^ana +no .*member's profile`, `^ben +yes`)
		h.says(t, "user remove lab ben", 1, "--all-members")
		h.says(t, "user remove lab ben --all-members", 0)
		if lab, _ := h.FSM.View().ReservationByName("physics", "lab"); lab.Spec.AllMembers || lab.HasAccount("ben") || !lab.HasAccount("ana") {
			t.Errorf("the cluster has %+v", lab.Spec)
		}
	})
}
