package webui

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/internal/caller"
)

// owned is a cluster, a run, a course or a volume, with what the API says about its owners.
type owned struct {
	Project   string
	Noun      string // cluster, run, course or volume
	OwnerID   string
	CoOwners  []api.CoOwner
	ownerName string

	mayChange, mayHandOver, mayNameCoOwners bool
}

func ownedCluster(c api.Reservation) owned {
	o := owned{Project: c.Project, Noun: "cluster", OwnerID: c.Owner, CoOwners: c.CoOwners, ownerName: c.OwnerName,
		mayChange: c.May.Change, mayHandOver: c.May.HandOver, mayNameCoOwners: c.May.NameCoOwners}
	switch {
	case c.Series != "" || c.Opens != "":
		o.Noun = "course"
	case c.Spec.Run != nil:
		o.Noun = "run"
	}
	return o
}

func ownedVolume(d api.Volume) owned {
	return owned{Project: d.Project, Noun: "volume", OwnerID: d.Owner, CoOwners: d.CoOwners, ownerName: d.OwnerName,
		mayChange: d.May.Change, mayHandOver: d.May.HandOver, mayNameCoOwners: d.May.NameCoOwners}
}

// OfProject reports whether no person owns the object.
func (o owned) OfProject() bool { return caller.Ownership{Owner: o.OwnerID}.OfProject() }

// Owner returns the name of the owner, for use inside a sentence.
func (o owned) Owner() string {
	if o.OfProject() {
		return "the project"
	}
	return cmp.Or(o.ownerName, "a member") // viewers are told no names
}

// whose says to whom the object belongs, without a full stop.
func (o owned) whose() string { return "This " + o.Noun + " belongs to " + o.Owner() }

// whomToAsk advises a member who may not change the object. It begins in lower case, and has no full stop.
func (o owned) whomToAsk(v *visit, wantsAccount bool) string {
	ask := "ask " + o.Owner() + " or a manager"
	if o.OfProject() {
		ask = "ask a manager"
	}
	switch {
	case v.Me == nil: // a token can neither have an account nor be a co-owner
		return ask + " to make changes"
	case wantsAccount:
		return ask + " for an account, or to be made a co-owner"
	}
	return ask + " to make you a co-owner if you need to change it"
}

// Advice returns the sentence that a page shows in place of the actions. It is empty for a visitor who may change the
// object, and for one whose role allows no changes at all.
func (o owned) Advice(v *visit, wantsAccount bool) string {
	if o.mayChange || !v.Acts(o.Project) {
		return ""
	}
	return o.whose() + ", so " + o.whomToAsk(v, wantsAccount) + "."
}

// refusal refuses a page that consists of an action which the visitor may not do to the object.
func (o owned) refusal(v *visit) error {
	if !v.Acts(o.Project) {
		return v.forMembers(o.Project)
	}
	return &api.Problem{Status: http.StatusForbidden, Code: api.CodeForbidden, Detail: o.whose() + ".", Next: wording.Sentence(o.whomToAsk(v, false))}
}

// ownerSection is what pages/shared/owner.html shows.
type ownerSection struct {
	owned
	Volume  *api.Volume // nil on the page of a cluster or a course
	Path    string      // the address of its page
	Ref     string      // what commands call the object
	Follows string      // a sentence about what else decides its owner; it then has no forms

	Shares     bool     // the visitor may share the volume, or make it private
	HandOver   string   // the address of the page that hands it over, if the visitor may
	Candidates []choice // whom the visitor can make a co-owner
	Removable  []choice // the co-owners whom the visitor can remove, with the labels of their buttons

	Evictions []string   // which bookings lose the volume if it is made private, or if a co-owner is removed
	StillOpen []api.Text // which clusters keep the volume without the right to it, and what to do about them
	Lacks     []api.Text // after a hand-over: what the new owner still lacks
}

// handedOverParam is in the address of the page to which the hand-over of a cluster or a course leads.
const handedOverParam = "handed-over"

// noteHandOver fills Lacks if a hand-over has led to the page.
func (s *ownerSection) noteHandOver(r *http.Request, c api.Reservation) {
	if r.URL.Query().Has(handedOverParam) {
		s.Lacks = wording.AfterHandOver(s.Ref, c)
	}
}

// loadBookings fills StillOpen and Evictions. It has the leader try the changes that the section offers.
func (s *ownerSection) loadBookings(ctx context.Context, v *visit) error {
	d := *s.Volume
	mayEvict := wording.IsBookedAhead(d) && (s.Shares || len(s.Removable) > 0)
	if !mayEvict && len(d.OpenIn) == 0 {
		return nil
	}
	live, _, err := v.FindReservations(ctx, client.Find{Project: d.Project, Brief: true})
	s.StillOpen = wording.StillOpenIn(d, live)
	if err != nil || !mayEvict {
		return err
	}
	trial := client.WithAnswer(client.WithDryRun(ctx))
	note := func(prefix string, after api.Volume, err error) {
		if text := wording.Evictions(d, after, live); text != "" && errors.Is(err, client.ErrWouldChange) {
			s.Evictions = append(s.Evictions, prefix+text)
		}
	}
	if d.Shared { // its co-owners can mount it anyway
		after, err := v.UnshareVolume(trial, d.ID, "")
		note("", after, err)
		return nil
	}
	for _, c := range s.Removable {
		after, err := v.ChangeVolumeCoOwners(trial, d.ID, "", api.CoOwnerChange{Remove: []string{c.Value}})
		note(c.Text+": ", after, err)
	}
	return nil
}

// loadForms finds what the section offers. handOver is the address of the page that hands the object over.
func (s *ownerSection) loadForms(ctx context.Context, v *visit, handOver string) error {
	for _, c := range s.CoOwners {
		if c.ID == v.person().ID && v.Acts(s.Project) {
			s.Removable = append(s.Removable, choice{c.ID, "Remove yourself"})
		} else if s.mayNameCoOwners {
			s.Removable = append(s.Removable, choice{c.ID, "Remove " + c.Name})
		}
	}
	if s.mayHandOver {
		s.HandOver = handOver
	}
	if !s.mayNameCoOwners || len(s.CoOwners) >= api.CoOwnersMax {
		return nil
	}
	members, err := v.Members(ctx, s.Project)
	s.Candidates = slices.DeleteFunc(possibleOwners(members), func(c choice) bool {
		return c.Value == s.OwnerID || slices.ContainsFunc(s.CoOwners, func(co api.CoOwner) bool { return co.ID == c.Value })
	})
	return err
}

// possibleOwners returns the members who can own something.
func possibleOwners(members []api.ProjectMember) (all []choice) {
	for _, m := range members {
		if m.Role.Includes(api.RoleMember) {
			all = append(all, choice{m.ID, cmp.Or(m.Name, m.Mail, m.Subject)})
		}
	}
	return all
}

// Command returns a command of vcnctl for the object. verb is hand-over, or co-owner with add or remove.
func (s ownerSection) Command(verb string, args ...string) string {
	prefix := "vcnctl "
	if s.Volume != nil {
		prefix += "volume "
	}
	return prefix + verb + " " + command(append([]string{s.Ref}, args...)...)
}

// ownerOfCourse returns the section for a cluster or a course. It has forms only while something is left of it.
func ownerOfCourse(ctx context.Context, v *visit, c api.Reservation, path string, isLeft bool) (ownerSection, error) {
	s := ownerSection{owned: ownedCluster(c), Path: path, Ref: c.Name}
	if !isLeft {
		return s, nil
	}
	err := s.loadForms(ctx, v, "/courses/"+c.Course()+"/hand-over")
	return s, err
}

// ownerOfVolume returns the section for a volume.
func ownerOfVolume(ctx context.Context, v *visit, b volumeBody) (ownerSection, error) {
	s := ownerSection{owned: ownedVolume(b.Volume), Volume: &b.Volume, Path: "/volumes/" + url.PathEscape(b.ID), Ref: b.Name}
	original, err := findOriginal(ctx, v, b.Volume)
	switch {
	case err != nil:
	case b.OfCluster():
		s.Follows = "These homes have the owner and the co-owners of their cluster."
	case original.ID != "" && original.Owner == b.Owner:
		s.Follows = "This " + b.CopyKind() + " has the owners and the sharing of " + original.Name + "."
	case b.State != api.VolumeDeleting:
		s.Shares = b.May.Change
		err = s.loadForms(ctx, v, s.Path+"/hand-over")
	}
	if err == nil {
		err = s.loadBookings(ctx, v)
	}
	return s, err
}

// findOriginal returns the volume of which d is a snapshot or a clone. It is zero if there is none, or none any more.
func findOriginal(ctx context.Context, v *visit, d api.Volume) (api.Volume, error) {
	if d.SnapshotOf == nil {
		return api.Volume{}, nil
	}
	all, err := v.Volumes(ctx, d.Project)
	for _, o := range all {
		if o.ID == d.SnapshotOf.ID || slices.Contains(o.FormerIDs, d.SnapshotOf.ID) {
			return o, nil
		}
	}
	return api.Volume{}, err
}

func typedCoOwners(f url.Values) api.CoOwnerChange {
	return api.CoOwnerChange{Add: f["add"], Remove: f["remove"]}
}

func changeCourseCoOwners(ctx context.Context, v *visit, c api.Reservation, f url.Values) error {
	_, err := v.ChangeCourseCoOwners(ctx, c.ID, "", typedCoOwners(f))
	return err
}

func volumeOwnerRoutes(one formPage[volumeBody]) {
	one.form("/volumes/{id}/share", onVolume(func(r *http.Request, v *visit, d api.Volume) (api.Volume, error) {
		return v.ShareVolume(r.Context(), d.ID, "")
	}))
	one.form("/volumes/{id}/unshare", onVolume(func(r *http.Request, v *visit, d api.Volume) (api.Volume, error) {
		return v.UnshareVolume(r.Context(), d.ID, "")
	}))
	one.form("/volumes/{id}/co-owners", onVolume(func(r *http.Request, v *visit, d api.Volume) (api.Volume, error) {
		return v.ChangeVolumeCoOwners(r.Context(), d.ID, "", typedCoOwners(r.PostForm))
	}))
}
