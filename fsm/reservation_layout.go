package fsm

import (
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"slices"

	"vcn/api"
	"vcn/fsm/model"
)

// LayOut names the nodes of a specification and gives them their shapes, the
// frontend first. What it makes of one is part of the log's format: see bookEntry.
func LayOut(spec api.Spec) []model.Node {
	count := 1
	for _, g := range spec.Workers {
		count += g.Count
	}
	nodes := make([]model.Node, 0, count)
	spec.Frontend.Disk += spec.Home
	frontend := model.NodeOf(spec.Frontend)
	frontend.Name, frontend.Role, frontend.Appliance = api.FrontendName, api.RoleFrontend, api.FrontendName
	frontend.DiskClass = cmp.Or(spec.HomeStorage, spec.Storage)
	nodes = append(nodes, frontend)
	names := spec.NodeNames()
	for _, g := range spec.Workers {
		for range g.Count {
			nodes = append(nodes, model.WorkerOf(g, spec.Storage, names[len(nodes)]))
		}
	}
	shares := model.SharesOf(&spec)
	for i := range nodes {
		nodes[i].Shares = shares
	}
	return nodes
}

// needsWorker reports whether a frontend alone is too little for a specification.
func needsWorker(spec api.Spec) bool { return !spec.Elastic() && !spec.HasNoWorkers() }

// WithFirmware notes in each node whether its image needs UEFI, and returns the nodes.
func WithFirmware(nodes []model.Node, uefi bool) []model.Node {
	for i := range nodes {
		nodes[i].UEFI = uefi
	}
	return nodes
}

// Accounts numbers the users of a specification, in its order. What it makes of
// one is part of the log's format, too. Apply replaces the numbers by those of the project: see account_uids.go.
func Accounts(spec api.Spec) []model.User {
	users := make([]model.User, len(spec.Users))
	for i, u := range spec.Users {
		users[i] = model.User{Name: u.Name, UID: firstUID + i, Keys: u.Keys, Admin: u.Admin}
	}
	return users
}

// accountsAfter returns the accounts of a reservation after its specification has changed.
// Each account keeps its number.
func accountsAfter(had []model.User, spec api.Spec) []model.User {
	out := slices.Clone(had)
	at := make(map[string]int, len(out))
	for i := range slices.Backward(out) {
		out[i].Gone, at[out[i].Name] = true, i
	}
	for _, u := range spec.Users {
		i, known := at[u.Name]
		if !known {
			i, out = len(out), append(out, model.User{Name: u.Name, UID: firstUID + len(out)})
			at[u.Name] = i
		}
		out[i].Keys, out[i].Admin, out[i].Gone = u.Keys, u.Admin, false
	}
	return out
}

// bookEntry is a ReservationBook in the log. Of a reservation whose nodes and users
// are those of its specification, as of all that control books, it has only the
// nodes' seats: the rest would be most of the entry, and every voter reads it.
type bookEntry struct {
	bookPlain
	Seats [][]model.Seat `json:",omitempty"` // of each reservation; nil: its nodes are there
	// Overhead says that the nodes of all Seats have the overhead of their shapes. Else they have none.
	Overhead bool `json:",omitzero"`
	// Homes says that the homes of all Seats have disks of their own.
	Homes bool `json:",omitzero"`
	// UEFI says that the nodes of all Seats need that firmware.
	UEFI bool `json:",omitzero"`
}

type bookPlain ReservationBook

// MarshalJSONTo writes the entry.
func (c ReservationBook) MarshalJSONTo(enc *jsontext.Encoder) error {
	e := bookEntry{bookPlain: bookPlain(c)}
	e.Reservations = slices.Clone(c.Reservations)
	for i := range e.Reservations {
		r := &e.Reservations[i]
		if e.Seats == nil {
			e.Overhead, e.Homes = !r.MayUseReserve(), r.OwnsHomes() || r.Spec.KeptHomes() != ""
			e.UEFI = r.NeedsUEFI()
		}
		if seats := seatsOnly(r, e.layOut(r.Spec)); seats != nil {
			if e.Seats == nil {
				e.Seats = make([][]model.Seat, len(c.Reservations))
			}
			e.Seats[i], r.Nodes, r.Users = seats, nil, nil
		}
	}
	e.Overhead, e.Homes = e.Overhead && e.Seats != nil, e.Homes && e.Seats != nil
	return json.MarshalEncode(enc, e)
}

// layOut returns the nodes that the entry means by a specification.
func (e *bookEntry) layOut(spec api.Spec) []model.Node {
	nodes := WithFirmware(LayOut(spec), e.UEFI)
	if e.Homes {
		nodes = WithHomes(nodes, spec)
	}
	if e.Overhead {
		return WithOverhead(nodes)
	}
	return nodes
}

// UnmarshalJSONFrom reads it.
func (c *ReservationBook) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	var e bookEntry
	if err := json.UnmarshalDecode(dec, &e); err != nil {
		return err
	}
	*c = ReservationBook(e.bookPlain)
	for i, seats := range e.Seats[:min(len(e.Seats), len(c.Reservations))] {
		r := &c.Reservations[i]
		if seats == nil {
			continue
		}
		r.Nodes, r.Users = e.layOut(r.Spec), Accounts(r.Spec)
		for k := range r.Nodes[:min(len(r.Nodes), len(seats))] {
			r.Nodes[k].Sit(seats[k])
		}
	}
	if c.SameAccounts {
		for i := range c.Reservations {
			c.Reservations[i].Spec.Users, c.Reservations[i].Users = c.Reservations[0].Spec.Users, c.Reservations[0].Users
		}
	}
	return nil
}

// seatsOnly returns the seats of a reservation if they are all that its
// specification does not say of its nodes and users, else nil. plain are the nodes that it says.
func seatsOnly(r *model.Reservation, plain []model.Node) []model.Seat {
	same := func(a, b model.User) bool {
		return a.Name == b.Name && a.UID == b.UID && a.Admin == b.Admin && slices.Equal(a.Keys, b.Keys)
	}
	if len(plain) != len(r.Nodes) || !slices.EqualFunc(r.Users, Accounts(r.Spec), same) {
		return nil
	}
	seats := make([]model.Seat, len(plain))
	for i, n := range r.Nodes {
		seats[i] = n.Seat()
		n.Closed = false // see conform
		if n.Sit(model.Seat{}); n != plain[i] {
			return nil
		}
	}
	return seats
}
