package plan

import (
	"cmp"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/warning"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

func showNode(v *fsm.View, n *model.Node, since time.Time) api.Node {
	out := api.Node{
		Name: n.Name, Role: n.Role, Host: hostName(v, n.Host), Storage: hostName(v, n.Location().Server()),
		PrivateIP: n.PrivateIP, PublicIP: n.PublicIP, MAC: n.PrivateMAC,
		Generation: n.Generation, State: model.NodeWaiting, Since: since,
	}
	fillNode(&out, n)
	return out
}

// hostName returns the name of a host, or of the host that has a stock.
func hostName(v *fsm.View, id string) string {
	id, _ = calendar.HolderOf(id)
	if h, ok := v.Host(id); ok {
		return h.Name
	}
	return id
}

// expected returns when a cluster can be used: at its start, or when provisioning is done.
func expected(start, provision time.Time, lead time.Duration) time.Time {
	if done := provision.Add(lead); done.After(start) {
		return done
	}
	return start
}

// Show returns a proposal to book or to resume as people see it.
func (p *Planner) Show(made *Proposal, now time.Time) api.Plan {
	r, v := made.made, p.state.View()
	out := api.Plan{Start: r.Start, End: r.End, Provision: r.Provision, OS: r.Spec.System(), Rolls: r.Rolls, Nodes: []api.Node{}, Images: []api.Image{},
		Lead: api.FormatDuration(r.Lead), Expected: expected(r.Start, r.Provision, r.Lead), Moved: made.Moved, Sizes: made.Sizes,
		Packages: r.Spec.Packages, Unchecked: made.unchecked}
	out.Warn(warningsOf(v, r, made.asked)...)
	out.Reach, out.ReachFrom = v.Perimeter(r.Project, &r.Spec).Texts()
	for i := range r.Nodes {
		out.Nodes = append(out.Nodes, showNode(v, &r.Nodes[i], now))
	}
	for a, rec := range made.recipes {
		img := api.Image{Recipe: rec.digest, Appliance: a, OS: rec.system.String(), Rolls: rec.names, Packages: rec.extra, State: model.ImageWanted}
		if have, ok := v.Image(rec.digest); ok {
			img.Digest, img.State, img.Message, img.Size = have.Digest, have.State, have.Message, api.Quantity(have.SizeBytes)
			img.SizeBytes = have.SizeBytes
			if img.Imported = showImported(have); img.Imported != nil {
				img.Appliance, img.OS, img.Rolls = "", "", []string{}
				out.Images = []api.Image{img} // all nodes have the same
				break
			}
		}
		out.Images = append(out.Images, img)
	}
	slices.SortFunc(out.Images, func(a, b api.Image) int { return cmp.Compare(a.Appliance, b.Appliance) })
	return out
}

// warningsOf says what may not be meant in a reservation. Some of the warnings may be empty.
func warningsOf(v *fsm.View, r *model.Reservation, asked []api.User) (all []api.Warning) {
	_, doubts := r.Spec.CheckUserData()
	for _, message := range doubts {
		all = append(all, warning.UserData(message))
	}
	all = slices.Concat(all, storeWarnings(v, r), warning.Rules(r.Spec.Reach, r.Spec.ReachFrom))
	return append(all, warning.SmallSizes(r.Spec), warning.Accounts(v.AccountWarning(r, asked)), warning.Shutdown(v.ShutdownWarning(fsm.SlotOf(r))))
}

// Booked returns the ids of the reservations that a proposal books or resumes.
func (p *Proposal) Booked() (ids []string) {
	for _, s := range p.Steps {
		if book, ok := s.Command.(fsm.ReservationBook); ok {
			for i := range book.Reservations {
				ids = append(ids, book.Reservations[i].ID)
			}
		}
	}
	if ids == nil && p.made != nil {
		return []string{p.made.ID}
	}
	return ids
}
