package wording

import (
	"fmt"
	"slices"
	"strings"

	"vcn/api"
	"vcn/internal/caller"
)

// namesMax bounds the names in a sentence, and the sentences about single clusters.
const namesMax = 12

func someNames(names []string) string {
	text := strings.Join(names[:min(len(names), namesMax)], ", ")
	if more := len(names) - namesMax; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}

func hasNotBegun(s api.State) bool { return s == api.StateBooked || s == api.StateWaitlisted }

// IsBookedAhead reports whether a booking that has not begun names a volume. Only such a booking can be evicted.
func IsBookedAhead(v api.Volume) bool {
	return slices.ContainsFunc(v.Uses, func(u api.VolumeUse) bool { return hasNotBegun(u.State) })
}

// Evictions names the bookings that lose a volume by a change of its sharing or its co-owners. live has the project's
// reservations before that change. The result is empty if no booking loses the volume.
func Evictions(before, after api.Volume, live []api.Reservation) string {
	var cancelled, changed, sentences []string
	for _, r := range live {
		isUse := func(u api.VolumeUse) bool { return u.ID == r.ID && u.State != api.StateEnding }
		if !hasNotBegun(r.State) || !slices.ContainsFunc(before.Uses, isUse) || slices.ContainsFunc(after.Uses, isUse) {
			continue
		}
		name := r.Name
		if r.OwnerName != "" {
			name += " (" + r.OwnerName + ")"
		}
		if mountPoint(r, before) == api.HomeMount || r.Spec.Run != nil {
			cancelled = append(cancelled, name)
		} else {
			changed = append(changed, name)
		}
	}
	if len(cancelled) > 0 {
		sentences = append(sentences, "This cancels "+someNames(cancelled)+".")
	}
	if len(changed) > 0 {
		sentences = append(sentences, "This takes the volume out of "+someNames(changed)+".")
	}
	return strings.Join(sentences, " ")
}

// mountPoint returns where a reservation has a volume. It is empty if the reservation only has a snapshot of it.
func mountPoint(r api.Reservation, v api.Volume) string {
	for _, m := range r.Spec.Volumes {
		if m.Name == v.Name {
			return m.Mount
		}
	}
	return ""
}

// StillOpenIn warns of the clusters that keep a private volume although their owners may not mount it, and says what the
// caller can do about each. live has the project's reservations. The result is empty if there is no such cluster.
func StillOpenIn(v api.Volume, live []api.Reservation) []api.Text {
	if len(v.OpenIn) == 0 {
		return nil
	}
	lines := []api.Text{api.Textf("It stays in %s, where others can still read it.", someNames(v.OpenIn))}
	advised := map[string]bool{} // by course, so that a series gets one line
	for _, r := range live {
		if slices.Contains(v.OpenIn, r.Name) && r.State != api.StateEnding && !advised[r.Course()] && len(advised) < namesMax {
			advised[r.Course()] = true
			lines = append(lines, adviceOnOpenCluster(v, r))
		}
	}
	return lines
}

func adviceOnOpenCluster(v api.Volume, r api.Reservation) api.Text {
	var ways []api.Text
	if r.May.HandOver {
		to := "--to " + v.Owner
		if !isPerson(v.Owner) {
			to = "--to-project"
		}
		ways = append(ways, api.Textf("hand it over to the volume's owner%s", api.Hint("vcnctl hand-over %s %s", r.Name, to)))
	}
	if at := mountPoint(r, v); at != "" && at != api.HomeMount && (v.May.Change || r.May.Change) {
		ways = append(ways, api.Textf("remove the volume there%s", api.Hint("vcnctl change %s --remove-volume %s", r.Name, v.Name)))
	}
	switch {
	case len(ways) > 0:
		return api.Textf("%s: %s.", r.Name, api.JoinTexts(", or ", ways...))
	case r.May.Release:
		return api.Textf("%s: release it.", r.Name)
	}
	return api.Textf("%s: ask a manager to hand it over to the volume's owner, or ask its owner to release it.", r.Name)
}

func isPerson(owner string) bool { return !caller.Ownership{Owner: owner}.OfProject() }

// AfterHandOver says what the new owner of a cluster, a run or a series still lacks. r is its current date.
func AfterHandOver(name string, r api.Reservation) (notes []api.Text) {
	if run := r.Spec.Run; run != nil {
		if slices.ContainsFunc(r.Spec.Users, func(u api.User) bool { return u.Name == run.User && u.Member != "" && u.Member != r.Owner }) {
			notes = append(notes, api.Textf("The run goes on as the account %s, and is cancelled when that member leaves the project. "+
				"The new owner should book it anew before then.", run.User))
		}
		return notes
	}
	if isPerson(r.Owner) && !slices.ContainsFunc(r.Spec.Users, func(u api.User) bool { return u.Member == r.Owner && u.Admin }) {
		command := fmt.Sprintf("vcnctl user add %s --members WHO --admin", name)
		if r.Series != "" {
			command += " --from now"
		}
		notes = append(notes, api.Textf("The new owner has no account with sudo there, and can get one with %s", api.Verbatim("%s", command)))
	}
	return notes
}
