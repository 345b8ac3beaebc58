package model

import (
	"slices"

	"vcn/api"
)

// FileAccess says whose access to files a reservation is; see fsm/reservation_files.go.
type FileAccess struct {
	Asker  string // id of a person, or of a token that has none
	Volume string // id
	// CutShort says why its end was moved forward. It is empty again once it is prolonged.
	CutShort string `json:",omitempty"`
}

// IsFileAccess reports whether the reservation is access to files.
func (r *Reservation) IsFileAccess() bool { return r.Files.Volume != "" }

// OnDemand reports whether the reservation is a frontend alone that lasts while it is used: the opening of a course,
// or access to files.
func (r *Reservation) OnDemand() bool { return r.Opens != "" || r.IsFileAccess() }

// IsDate reports whether the reservation belongs to a course: it is in a series, or has hours for its people.
func (r *Reservation) IsDate() bool { return r.Series != "" || r.Access != Access{} }

// HasStudents reports whether a list of people has given the reservation an account without sudo that is no member's.
func (r *Reservation) HasStudents() bool {
	return slices.ContainsFunc(r.Spec.Users, func(u api.User) bool {
		isListed := u.Person != api.Identity{} && u.Member == ""
		return isListed && !u.Admin
	})
}

// MountOf returns where a reservation has a data volume of its project.
func (r *Reservation) MountOf(v *DataVolume) (api.VolumeMount, bool) {
	mounts := r.Mounts()
	if i := slices.IndexFunc(mounts, func(m api.VolumeMount) bool { return m.Name == v.Name }); i >= 0 && r.Project == v.Project {
		return mounts[i], true
	}
	return api.VolumeMount{}, false
}

// AccountOfMember returns the first account that is a member's own.
func (r *Reservation) AccountOfMember(person string) (api.User, bool) {
	if i := slices.IndexFunc(r.Spec.Users, func(u api.User) bool { return u.Member == person }); i >= 0 && person != "" {
		return r.Spec.Users[i], true
	}
	return api.User{}, false
}
