package fsm

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"vcn/api"
	"vcn/fsm/model"
)

func revocationsOf(changes []model.AccessChange) (out []model.Revocation) {
	for _, c := range changes {
		out = append(out, model.Revocation{Change: c})
	}
	return out
}

// revokeAgain takes a grant from a reservation, in whatever state that is.
func (h *history) revokeAgain(*rapid.T) {
	r, ok := h.pick("narrowed", any1)
	if !ok {
		return
	}
	if all := revocationsOf(ClusterAccessChanges(&r, &model.Reservation{ID: r.ID})); len(all) > 0 {
		h.do(AccessRevoke{Revocations: []model.Revocation{rapid.SampledFrom(all).Draw(h.rt, "revocation")}})
	}
}

func TestARepeatedClosingIsNotRefusedByAHostThatCannotEnforceIt(t *testing.T) {
	w := linkedCourse(t)
	closed := model.Project{Name: w.get("d0").Project, Reach: []string{api.ReachNone}}
	if w.do(ProjectSet{Project: closed}).Err == nil {
		t.Fatal("the frontend's host enforces rules")
	}
	w.must(AccessRevoke{Revocations: revocationsOf(ProjectAccessChanges(&model.Project{}, &closed))})
	if r := w.get("d0"); w.f.View().withheld(&r, &r.Nodes[0], r.Nodes[0].Host) == "" {
		t.Error("the frontend may run open")
	}
}

func TestARepeatedCutOfCourseAccessRaisesNeitherTime(t *testing.T) {
	r := model.Reservation{Access: model.Access{Weekly: 4 * time.Hour, After: time.Hour}}
	changes := ClusterAccessChanges(&r, &model.Reservation{Access: model.Access{Weekly: time.Hour, After: 9 * time.Hour}})
	if len(changes) != 1 || !changes[0].Narrows {
		t.Fatalf("the changes are %+v", changes)
	}
	new(tx).narrowCluster(&r, changes[0])
	if want := (model.Access{Weekly: time.Hour, After: time.Hour}); r.Access != want {
		t.Errorf("the access is %+v", r.Access)
	}
}

func TestProjectThatBeganAfterTheSnapshotStaysSuspended(t *testing.T) {
	w := recovered(t)
	suspension := model.AccessChange{Grant: model.Grant{Kind: model.GrantProject, Project: "later"}, Suspended: "abuse"}
	w.must(AccessRevoke{Revocations: revocationsOf([]model.AccessChange{suspension})})
	if p, _ := w.f.View().Project("later"); p.Suspended != "abuse" {
		t.Errorf("it is %+v", p)
	}
}
