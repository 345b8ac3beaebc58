package control_test

import (
	"testing"

	"vcn/api"
	"vcn/fsm"
)

func TestAnErasureLeavesTheCopiesOfOtherOwners(t *testing.T) {
	withHome(t, func(t *testing.T, s *homeSite) {
		ctx, c := t.Context(), s.Control
		s.must(c.ShareVolume(ctx, s.anna, s.home, true))
		his, err := c.CreateVolume(ctx, s.ben, api.VolumeRequest{Name: "his", From: "home"})
		s.must(err)
		s.pass(4)
		given := s.named("monday").ID
		s.Apply2(fsm.HandOver{Volume: given, From: s.anna.Person, To: s.ben.Person, EndsHome: true})
		s.must(errOf(c.CreateVolume(ctx, s.ben, api.VolumeRequest{Name: "of-given", From: "monday"})))
		s.pass(4)
		s.must(errOf(c.CreateVolume(ctx, s.anna, api.VolumeRequest{Name: "hers", From: "home"})))
		s.pass(4)
		s.backUp(his.ID)
		s.backUp(given)

		s.erase(s.home)
		s.wantOnly([]string{s.course, his.ID, given, s.named("of-given").ID}, []string{his.ID, given})
		if e, err := c.PlanErasure(ctx, manager, "home", "studio"); err == nil {
			t.Errorf("a second erasure would take %+v", e.Parts)
		}
	})
}

func TestAnOwnerErasesTheSnapshotsOfAVolumeThatIsGone(t *testing.T) {
	withHome(t, func(t *testing.T, s *homeSite) {
		ctx, c := t.Context(), s.Control
		thesis, err := c.CreateVolume(ctx, s.anna, api.VolumeRequest{Name: "thesis", Size: api.GiB})
		s.must(err)
		s.pass(4)
		s.must(errOf(c.CreateVolume(ctx, s.anna, api.VolumeRequest{Name: "draft", From: "thesis"})))
		s.pass(4)
		s.must(c.PurgeVolume(ctx, s.anna, thesis.ID))
		s.pass(4)
		if _, ok := s.FSM.View().DataVolume(thesis.ID); ok {
			t.Fatal("the volume is not gone")
		}
		s.wantRefusal("erase her snapshots", errOf(c.PlanErasure(ctx, s.ben, "thesis", "studio")))
		e, err := c.PlanErasure(ctx, s.anna, "thesis", "studio")
		if err != nil || len(e.Parts) != 2 || e.Parts[0].Name != "draft" || e.Parts[1].Kind != api.PartPrune {
			t.Errorf("her erasure would take %+v: %v", e.Parts, err)
		}
	})
}
