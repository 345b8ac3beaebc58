package model

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"vcn/api"
)

// Sharing says whether the members of its project may mount and copy a data volume. Use [DataVolume.Private] to ask.
type Sharing uint8

const (
	// SharingUnstated is the value from before log format 10. It means private for a personal home, and shared otherwise.
	SharingUnstated Sharing = iota
	SharingOn
	SharingOff
)

// SharingOf returns SharingOn or SharingOff.
func SharingOf(shared bool) Sharing {
	if shared {
		return SharingOn
	}
	return SharingOff
}

// MarshalJSON writes a boolean, as earlier releases did. Rows omit SharingUnstated.
func (s Sharing) MarshalJSON() ([]byte, error) { return strconv.AppendBool(nil, s == SharingOn), nil }

// UnmarshalJSON reads a boolean.
func (s *Sharing) UnmarshalJSON(text []byte) error {
	shared, err := strconv.ParseBool(string(text))
	if err != nil {
		return fmt.Errorf("sharing %s: want true or false", text)
	}
	*s = SharingOf(shared)
	return nil
}

// Owners are the owner and the co-owners of a course or a data volume.
type Owners struct {
	Owner    string   `json:",omitempty"`
	CoOwners []string `json:",omitempty"`
}

// Equal reports whether both name the same people in the same order.
func (o Owners) Equal(p Owners) bool {
	return o.Owner == p.Owner && slices.Equal(o.CoOwners, p.CoOwners)
}

// Owners returns what the row has. The co-owners of a date or an opening are in the row of its course.
func (r *Reservation) Owners() Owners { return Owners{r.Owner, r.CoOwners} }

// Owners returns the owners of the series.
func (s *Series) Owners() Owners { return Owners{s.Owner, s.CoOwners} }

// HomeOwner says whose personal home a volume is, and whether it is shared.
type HomeOwner struct {
	Volume string // id
	Person string `json:",omitempty"`
	Shared bool   `json:",omitzero"`
}

// HomeOwner returns whose home the volume is. Shared is false unless the row states it.
func (v *DataVolume) HomeOwner() HomeOwner { return HomeOwner{v.ID, v.Person, v.Shared == SharingOn} }

// Follow gives the volume a person and a sharing, in the form of log format 9.
func (v *DataVolume) Follow(o HomeOwner) {
	v.Person, v.Shared = o.Person, SharingUnstated
	if o.Shared {
		v.Shared = SharingOn
	}
}

// VolumeOwner records whose a volume is, apart from the volume's row. Owner is empty if Person names the owner. Both are
// empty for a volume of log format 9 that is no personal home.
type VolumeOwner struct {
	HomeOwner
	Owners
}

// VolumeOwner returns the record of whose the volume is.
func (v *DataVolume) VolumeOwner() VolumeOwner {
	o := VolumeOwner{v.HomeOwner(), Owners{CoOwners: v.CoOwners}}
	if v.Person == "" && v.Shared != SharingUnstated {
		o.Owner = cmp.Or(v.Owner, api.OwnerProject)
	}
	return o
}

// OwnerID returns the id of the owner, or "" if the record names none.
func (o VolumeOwner) OwnerID() string { return cmp.Or(o.Person, o.Owner) }

// Equal reports whether two records say the same.
func (o VolumeOwner) Equal(p VolumeOwner) bool {
	return o.HomeOwner == p.HomeOwner && o.Owners.Equal(p.Owners)
}

// SnapshotOf returns the id of the volume that this one is a snapshot of, or "".
func (v *DataVolume) SnapshotOf() string {
	if v.Original.ID != "" {
		return v.Original.ID
	}
	return v.Origin
}

// HasID reports whether the volume has an id, or had it before a restore in place.
func (v *DataVolume) HasID(id string) bool { return v.ID == id || slices.Contains(v.Former, id) }

// AccessChange returns the change that gives a volume this owner.
func (o VolumeOwner) AccessChange(narrows bool) AccessChange {
	return AccessChange{Grant: Grant{Kind: GrantHome, Object: o.Volume}, Narrows: narrows, Home: &o.HomeOwner, Owners: o.Owners}
}
