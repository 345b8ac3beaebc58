package model

// HomeOwner says whose home a volume is or was. The fields mean what those of DataVolume mean.
type HomeOwner struct {
	Volume string // id
	Person string `json:",omitempty"`
	Shared bool   `json:",omitzero"`
}

// HomeOwner returns whose home the volume is.
func (v *DataVolume) HomeOwner() HomeOwner { return HomeOwner{v.ID, v.Person, v.Shared} }

// Follow gives the volume the person and the sharing of another one.
func (v *DataVolume) Follow(o HomeOwner) { v.Person, v.Shared = o.Person, o.Shared }

// SnapshotOf returns the id of the volume that this one is a snapshot of, or "".
func (v *DataVolume) SnapshotOf() string {
	if v.Original.ID != "" {
		return v.Original.ID
	}
	return v.Origin
}

// AccessChange returns the change that gives a volume this owner.
func (o HomeOwner) AccessChange(narrows bool) AccessChange {
	return AccessChange{Grant: Grant{Kind: GrantHome, Object: o.Volume}, Narrows: narrows, Home: &o}
}
