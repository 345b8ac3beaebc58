package ownership

import (
	"cmp"
	"strings"

	"vcn/api"
	"vcn/internal/caller"
)

// Owners says whose a cluster, a series or a data volume is.
type Owners struct {
	name, project    string
	owner, ownerName string
	coOwners         []api.CoOwner
}

// OfReservation returns the owners of a reservation.
func OfReservation(r api.Reservation) Owners {
	return Owners{r.Name, r.Project, r.Owner, r.OwnerName, r.CoOwners}
}

// OfSeries returns the owners of a series.
func OfSeries(s api.Series) Owners {
	return Owners{s.Name, s.Project, s.Owner, s.OwnerName, s.CoOwners}
}

// OfCourse returns the owners of a series, or of a reservation outside any series.
func OfCourse(c api.Course) Owners {
	o := OfReservation(c.Current)
	o.name = c.Name
	return o
}

// OfVolume returns the owners of a data volume.
func OfVolume(v api.Volume) Owners {
	return Owners{v.Name, v.Project, v.Owner, v.OwnerName, v.CoOwners}
}

// OfProject reports whether the object belongs to the project's tokens and managers.
func (o Owners) OfProject() bool { return caller.Ownership{Owner: o.owner}.OfProject() }

// Owner names the person or the project. Viewers get no names, so they see the person's id.
func (o Owners) Owner() string {
	if o.OfProject() {
		return "project " + o.project
	}
	return cmp.Or(o.ownerName, o.owner)
}

// OwnerInFull is like [Owners.Owner], but also names the token that has made the object.
func (o Owners) OwnerInFull() string {
	if !o.OfProject() || o.owner == api.OwnerProject || o.owner == "" {
		return o.Owner()
	}
	return o.Owner() + " (token " + cmp.Or(o.ownerName, o.owner) + ")"
}

// CoOwners lists the co-owners. It is empty if there are none.
func (o Owners) CoOwners() string {
	var names []string
	for _, c := range o.coOwners {
		names = append(names, cmp.Or(c.Name, c.ID))
	}
	return strings.Join(names, ", ")
}
