package plan

import (
	"fmt"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
)

// admit returns why drafts cannot be booked at all, before anything is chosen for them.
func admit(v *fsm.View, drafts []*draft) error {
	if err := formed(v); err != nil {
		return err
	}
	for _, d := range drafts {
		if other, taken := v.ReservationByName(d.spec.Project, d.spec.Name); taken {
			return nameTaken(&other)
		}
		if err := subnetFits(v, len(d.nodes)); err != nil {
			return err
		}
		if err := parkFits(v, d.parkFor); err != nil {
			return err
		}
		if err := volumesMissing(v, d.spec); err != nil {
			return err
		}
		if err := admitHomeBackups(v, d.spec); err != nil {
			return err
		}
		if err := admitKeptHomes(v, d.spec); err != nil {
			return err
		}
	}
	return nil
}

// parkFits refuses to keep disks for longer than the operator allows.
func parkFits(v *fsm.View, keep time.Duration) error {
	m, _ := v.Meta()
	most := m.Policy.OrDefault().ParkMax
	if keep <= most {
		return nil
	}
	return invalid("", []api.FieldError{api.WrongField("atEnd.parkFor", api.FormatDuration(keep),
		api.Textf("at most %s, which the operator allows%s", most, api.Hint("vcnctl policy show")))})
}

func formed(v *fsm.View) error {
	meta, ok := v.Meta()
	if ok && meta.Formed {
		return nil
	}
	return &Refusal{Code: api.CodeForming,
		Detail:   fmt.Sprintf("this cluster of hosts is still forming: it waits for %d voters", meta.Expect),
		Remedies: advice{wording.Do("try again when the operator has joined the other hosts (vcnd join)"), wording.See("status", "shows how many there are")}}
}

func subnetFits(v *fsm.View, nodes int) *Refusal {
	meta, _ := v.Meta()
	fit := meta.Pools.NodesFit()
	if nodes <= fit {
		return nil
	}
	return &Refusal{Code: api.CodeNoFit,
		Detail:   fmt.Sprintf("%d nodes do not fit into a subnet of /%d", nodes, meta.Pools.SubnetBits),
		Causes:   wording.Plain(fmt.Sprintf("the operator gives each cluster a subnet of /%d: room for %d nodes", meta.Pools.SubnetBits, fit)),
		Remedies: advice{wording.Do("ask for fewer workers")}}
}
