package fsm

import (
	"cmp"
	"fmt"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// HandOver gives a course or a data volume another owner, who pays from now on, and removes its co-owners. The sharing
// stays. It returns a *LimitError if the receiver's budgets cannot pay.
type HandOver struct {
	Course, Volume string // one of the two ids
	From           string // the present owner; the error is ErrChanged otherwise
	To             string // the id of a member or a manager, or api.OwnerProject
	// EndsHome makes a personal home an ordinary volume. A hand-over to the project always does.
	EndsHome bool `json:",omitzero"`
	By       string
}

var _ = register[HandOver](TypeHandOver)

func (c HandOver) apply(t *tx) error {
	o, err := t.owned(c.Course, c.Volume)
	if err != nil {
		return err
	}
	if o.Owner != c.From {
		return fmt.Errorf("the owner of %s: %w", o.name, ErrChanged)
	}
	if c.To == c.From {
		return nil
	}
	receiver := ""
	if c.To != api.OwnerProject {
		p, isMember := t.AccountHolder(o.Project, c.To)
		if !isMember {
			return fmt.Errorf("the receiver of %s is no member of project %s: %w", o.name, o.Project, ErrRole)
		}
		receiver = clip(p.Shown())
	}
	t.asks = true // so that the receiver's budgets are checked
	for _, d := range o.volumes {
		t.changeWithCopies(d, func(row *model.DataVolume) { c.give(row) })
	}
	var e event.Event = event.VolumeHandedOver{Volume: o.name, To: receiver, By: actorOf(c.By)}
	if c.Course != "" {
		t.setCourseOwners(c.Course, model.Owners{Owner: c.To})
		e = event.ClusterHandedOver{Cluster: o.name, Series: o.isSeries, To: receiver, By: actorOf(c.By)}
	}
	t.emitForOwners(o, append([]string{cmp.Or(o.Owner, api.OwnerProject)}, o.CoOwners...), e)
	return nil
}

// give makes the receiver the only owner of a volume.
func (c HandOver) give(d *model.DataVolume) {
	d.Shared = model.SharingOf(!d.Private())
	d.Owner, d.CoOwners = c.To, nil
	if c.EndsHome || c.To == api.OwnerProject {
		d.Person = ""
	} else if d.Person != "" {
		d.Person = c.To
	}
}
