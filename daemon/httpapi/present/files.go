package present

import (
	"cmp"
	"slices"

	"vcn/api"
	"vcn/fsm/model"
)

// fileAccess returns nil for a reservation that is no access to files.
func (pr *Presenter) fileAccess(r *model.Reservation) *api.FileAccess {
	if !r.IsFileAccess() {
		return nil
	}
	out := &api.FileAccess{Asker: r.Files.Asker, Volume: r.Files.Volume, Transferring: pr.v.Transferring(r), CutShort: r.Files.CutShort}
	if d, ok := pr.v.DataVolume(r.Files.Volume); ok && r.Running() && len(r.Spec.Users) > 0 {
		out.Directory = pr.v.DirectoryOf(r, &d, r.Spec.Users[0])
	}
	return out
}

// OpenedFiles says where a person's files on a volume are in a reservation that has it.
func (pr *Presenter) OpenedFiles(r *model.Reservation, d *model.DataVolume, person string) api.OpenedFiles {
	user, ok := r.AccountOfMember(person)
	if !ok { // the person has asked through a cluster whose account was no member's
		user.Name = r.Spec.AccountOf(person)
	}
	mount, _ := r.MountOf(d)
	return api.OpenedFiles{Reservation: pr.Reservation(*r), Account: user.Name, Directory: pr.v.DirectoryOf(r, d, user), ReadOnly: mount.ReadOnly}
}

// OwnFiles lists the volumes on which a person has files, the person's own homes first. Of snapshots it has only one that is open.
func (pr *Presenter) OwnFiles(person string) []api.OwnFiles {
	var homes, others []api.OwnFiles
	access := pr.v.FileAccessOf(person)
	for _, role := range pr.v.RolesOf(person) {
		for d := range pr.v.EachDataVolume(role.Project) {
			isOpen := access != nil && access.Names(d)
			if !d.Named() || d.IsSnapshot() && !isOpen {
				continue
			}
			files, ok := pr.v.FilesOf(d, person)
			if !ok {
				continue
			}
			own := api.OwnFiles{Volume: pr.Volume(*d), Account: files.Account}
			if isOpen {
				own.Access = access.ID
			}
			if d.Person == person && !d.IsSnapshot() && d.SystemOf == "" {
				homes = append(homes, own)
				continue
			}
			if colleague, ok := pr.v.Person(d.Person); ok && d.Person != person {
				own.HomeOf = colleague.Shown()
			}
			others = append(others, own)
		}
	}
	slices.SortStableFunc(others, func(a, b api.OwnFiles) int {
		return cmp.Or(b.Volume.Created.Compare(a.Volume.Created), cmp.Compare(a.Volume.Name, b.Volume.Name))
	})
	return append(homes, others...)
}
