package control_test

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// restoredSite has the project studio with the manager ben, the member cy by the group staff, and the cluster lab.
// It is its own control.Trail.
type restoredSite struct {
	*controltest.Rig
	t            *testing.T
	ctx          context.Context // of an operator's request
	ben, cy, lab string

	trail   control.Trail
	keeper  string // the only host that has the lost commands
	fetched bool
	failure error // of the keeper
}

var benSecondKey = strings.Replace(controltest.Key, "HJYC", "HJYD", 1)

func newRestoredSite(t *testing.T, state string) *restoredSite {
	s := &restoredSite{t: t}
	s.ctx = caller.WithTrace(t.Context(), &caller.Trace{Origin: caller.Origin{Who: "Olga"}})
	s.Rig = controltest.New(t, controltest.Options{Trail: s})
	s.trail = s.Trail()
	for _, h := range s.view().Machines() {
		h.EnforcesReach = true
		s.Apply2(fsm.HostRegister{Host: h})
		s.keeper = h.ID
	}
	s.Apply2(fsm.ProjectSet{Project: model.Project{Name: "studio", Groups: []api.GroupRule{{Group: "staff"}}, Shares: []string{"apps"}}})
	s.ben, s.cy = s.Member("studio", "ben", api.RoleManager), s.Person("cy", "staff")
	s.Apply2(fsm.ProfileSet{Person: s.ben, Account: "ben", Keys: []string{controltest.Key, benSecondKey}})
	s.Apply2(fsm.ProfileSet{Person: s.cy, Account: "cy", Keys: []string{controltest.Key}})
	s.lab = inState(t, s.Rig, state)
	s.change(api.Change{AllMembers: new(true), Expose: &[]string{"443"}, Users: []api.User{{Name: "mallory", Admin: true, Keys: []string{controltest.Key, benSecondKey}}}})
	step(t, s.Rig)
	return s
}

func (s *restoredSite) FetchLost(_ context.Context, host string, _ model.LostLog) (bool, error) {
	if host != s.keeper {
		return false, nil
	}
	s.fetched = s.failure == nil
	return true, s.failure
}

func (s *restoredSite) CommandsAfter(from time.Time) ([]model.AuditedCommand, error) {
	all, err := s.trail.CommandsAfter(from)
	return slices.DeleteFunc(all, func(c model.AuditedCommand) bool { return !s.fetched && s.view().LostLog().Has(c.Entry.Index) }), err
}

func (s *restoredSite) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *restoredSite) view() *fsm.View { return s.FSM.View() }

func (s *restoredSite) cluster() *model.Reservation { return new(booked(s.t, s.Rig, s.lab)) }

func (s *restoredSite) project() model.Project {
	p, _ := s.view().Project("studio")
	return p
}

func (s *restoredSite) person(id string) model.Person {
	p, _ := s.view().Person(id)
	return p
}

func (s *restoredSite) isOpen() bool { return s.view().Perimeter("studio", &s.cluster().Spec) == nil }

func (s *restoredSite) change(ch api.Change) {
	s.t.Helper()
	_, err := s.Control.Change(s.ctx, caller.Caller{}, s.lab, ch, "")
	s.check(err)
}

func (s *restoredSite) editProject(edit func(*model.Project)) {
	p := s.project()
	edit(&p)
	s.Apply2(fsm.ProjectSet{Project: p, Was: p.Modified})
}

func (s *restoredSite) setRole(project string, role api.ProjectRole) {
	s.Apply2(fsm.MemberSet{Member: model.Member{Project: project, Person: s.ben, Role: role}})
}

// repeat repeats the revocations, and returns the operator's list. A second call must do nothing, and say the same.
func (s *restoredSite) repeat(held ...model.Holdings) string {
	s.t.Helper()
	list, err := control.RepeatRevocations(s.Control, s.t.Context(), held)
	s.check(err)
	s.check(fsm.CheckInvariants(s.view()))
	index := s.view().Index()
	again, err := control.RepeatRevocations(s.Control, s.t.Context(), held)
	s.check(err)
	if s.view().Index() != index || !reflect.DeepEqual(list, again) {
		s.t.Errorf("a second round commits %d commands, and lists %v after %v", s.view().Index()-index, again, list)
	}
	return fmt.Sprint(list)
}
