package control_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func TestOwnerWhoNamedNoAddressIsToldOfLostWrites(t *testing.T) {
	unpatched(t, oneLab(1), func(t *testing.T, s *patchSite) {
		spec := yearLong("bens", 1)
		spec.Notify = nil
		booked, err := s.Control.Reserve(t.Context(), caller.Caller{Person: s.Member("studio", "ben", api.RoleMember)}, spec)
		if err != nil {
			t.Fatal(err)
		}
		s.ids["bens"] = booked.ID
		s.pass(10 * time.Minute)
		before := get(t, s.Rig, booked.ID).Nodes[1]
		s.ReportObjects(before.Storage, func(o *model.Object) {
			if o.Kind == model.KindVolume && o.ID == before.Volume {
				o.State, o.LostWrites = model.ObjWaiting, true
			}
		})
		s.pass(10 * time.Minute)

		after := get(t, s.Rig, booked.ID).Nodes[1]
		if after.Generation != before.Generation+1 || after.Volume != before.Volume || after.State != model.NodeReady {
			t.Errorf("the worker was %+v, and is %+v", before, after)
		}
		s.mail.mu.Lock()
		defer s.mail.mu.Unlock()
		mails := slices.DeleteFunc(slices.Clone(s.mail.got), func(m control.Telling) bool { return !strings.HasPrefix(m.Mail, "ben@") })
		if len(mails) != 1 || !strings.Contains(mails[0].Text, "restarts node "+before.Name+" ") {
			t.Errorf("ben gets %+v", mails)
		}
	})
}
