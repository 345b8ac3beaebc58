package doctor_test

import (
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/doctor"
	"vcn/fsm"
	"vcn/internal/caller"
)

func TestOldDataWithoutASecondCopyIsFoundUnlessNobodyWantsOne(t *testing.T) {
	operator := caller.Caller{Token: "op", Name: "operator", Project: "studio"}
	withoutRepository := func(rig *controltest.Rig) error {
		for _, h := range rig.FSM.View().Hosts() {
			h.NoBackups = true
			rig.Apply(fsm.HostRegister{Host: h})
		}
		return nil
	}
	for name, c := range map[string]struct {
		hosts   int
		backups *api.Schedule
		prepare func(*controltest.Rig) error
		remedy  string // empty: no finding
	}{
		"an upgraded site": {remedy: "let the site back up what lives long: vcnctl policy set --backups 1d"},
		"no repository": {prepare: withoutRepository,
			remedy: "give the storage hosts a repository of backups, as docs/howto/backups.md shows, and run vcnctl policy set --backups 1d"},
		"one host without a repository": {hosts: 1, prepare: withoutRepository},
		"the owner has declined":        {backups: &api.Schedule{Every: api.ScheduleNever}},
		"the project is exempt": {prepare: func(rig *controltest.Rig) error {
			return rig.Control.ApplyProject(t.Context(), operator, api.ProjectSpec{Name: "studio", SiteBackups: api.SiteBackupsOff}, false)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			rig := controltest.New(t, controltest.Options{Hosts: c.hosts})
			spec := controltest.Spec("lab", 1)
			spec.Slot.For, spec.Home, spec.HomeBackups = "30d", 50*api.GiB, c.backups
			_, err := rig.Control.Reserve(t.Context(), operator, spec)
			if rig.Settle(); err == nil && c.prepare != nil {
				err = c.prepare(rig)
			}
			if err != nil {
				t.Fatal(err)
			}
			s := well(rig)
			s.Now = s.Now.AddDate(0, 0, 6)
			wants(t, doctor.Examine(s))
			s.Now = s.Now.AddDate(0, 0, 2)
			got := doctor.Examine(s)
			if c.remedy == "" {
				wants(t, got)
			} else if wants(t, got, "50GiB of volumes and homes have no second copy"); !t.Failed() && got.Findings[0].Remedy != c.remedy {
				t.Errorf("its remedy is %q", got.Findings[0].Remedy)
			}
		})
	}
}
