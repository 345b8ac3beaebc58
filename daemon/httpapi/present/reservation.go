package present

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/daemon/rights"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// Reservation returns a reservation with its nodes.
func (pr *Presenter) Reservation(r model.Reservation) api.Reservation {
	out := api.Reservation{
		ID: r.ID, Name: r.Name, Project: r.Project, State: r.State, Message: r.Message,
		Conditions: r.Conditions, Start: r.Start, End: r.End, Provision: r.Provision, Created: r.Created,
		Zone: r.Zone, Lead: api.FormatDuration(r.Lead), Held: r.Bound && r.Live(), Series: r.Series, Opens: r.Opens, ParkedUntil: timeOrNil(r.ParkedUntil),
		ReadyAt: timeOrNil(r.ReadyAt), VLAN: r.VLAN, Subnet: r.Subnet, Phases: r.Phases,
		Rolls: OrEmpty(r.Rolls), Spec: r.Spec.ForAnswer(), Removed: r.Removed(), Data: pr.data(&r), Nodes: make([]api.Node, 0, len(r.Nodes)),
	}
	if r.Live() {
		out.Reach, out.ReachFrom = pr.v.Perimeter(r.Project, &r.Spec).Texts()
	}
	if d, ok := pr.v.HomeDisk(&r); ok {
		out.HomeDisk = api.Quantity(d.SizeBytes)
	} else if r.OwnsHomes() {
		out.HomeDisk = r.Spec.HomeSize()
	}
	pr.addPeople(&out, &r)
	outdated := map[string]bool{}
	if out.Rollout = pr.v.Rollout(&r); out.Rollout != nil {
		for _, name := range out.Rollout.Outdated {
			outdated[name] = true
		}
	}
	whyNoJobs := pr.v.WhyNoJobs(&r, Now(pr.v))
	for _, n := range r.Nodes {
		state, stopped := n.Shown()
		message := n.Message
		if n.Role == api.RoleFrontend && n.Renewal != nil && state == model.NodeReady {
			message = "it packs the state of its services"
		}
		if n.Role == api.RoleFrontend && n.Renewal == nil && state == model.NodeReady {
			message = strings.Trim(message+"; "+pr.v.Workers(&r).Notice, "; ")
		}
		if n.State == model.NodeStarting || n.State == model.NodeBooting { // its host knows only the hypervisor's error
			message = cmp.Or(pr.v.DisksAway(&r, &n), message)
		}
		config, why := pr.v.Config(&r, &n)
		out.Nodes = append(out.Nodes, api.Node{
			Name: n.Name, Role: n.Role, Host: pr.HostName(n.Host), Storage: pr.HostName(n.Location().Server()),
			PrivateIP: n.PrivateIP, PublicIP: n.PublicIP, MAC: n.PrivateMAC, HostKey: pr.source.HostKey(r, n.Name),
			CPUs: n.CPUs, Memory: api.Quantity(n.MemoryBytes), Disk: api.Quantity(n.DiskBytes), MemoryBytes: n.MemoryBytes, DiskBytes: n.DiskBytes,
			Generation: n.Generation, State: state, Stopped: stopped, Renewing: n.Renews() || n.Queued != nil, Since: n.Since, Message: message,
			Config: config, ConfigMessage: why, DiskWarning: n.Full, TakesNoJobs: whyNoJobs[n.Name], Outdated: outdated[n.Name], NotRenewed: n.Unrenewed,
			NextCPUs: n.NextSize.CPUs, NextMemory: api.Quantity(n.NextSize.MemoryBytes),
			Devices: n.Devices, Dedicated: n.Dedicated, Limits: n.Limits, Copies: pr.copies(n.Location()), Until: n.Until,
			KeepsOldDisk: r.HasOwnFiles(&n) && pr.v.OldDisk(&r, &n) == fsm.OldDiskKept, OnlyScratch: r.AloneKeepsScratch(&n),
		})
		if n.Role == api.RoleFrontend && n.PublicIP != "" {
			out.Frontend = &api.Frontend{Address: n.PublicIP, BehindNAT: pr.v.BehindNAT(n.PublicIP), HostKey: pr.source.HostKey(r, n.Name), Former: r.FormerAddress}
		}
	}
	out.Spec.Rolls, out.Periods = slices.Clone(r.Spec.Rolls), pr.periods(&r)
	out.Spec.Users, out.Trimmed = OrEmpty(r.Spec.Users), r.Trimmed
	if pr.hidesPeople(r.Project) {
		out.Accounts, out.Spec.Users, out.Spec.Each, out.Removed = len(r.Spec.Users), withoutPeople(r.Spec.Users), nil, nil
	}
	if pr.Brief {
		out.Accounts, out.Spec.Users, out.Removed = len(r.Spec.Users), []api.User{}, nil
	}
	if a, ok := pr.v.PromisedAddress(&r); ok && !pr.v.BehindNAT(a.Value) {
		out.KeptAddress = a.Value
	}
	pr.hideSecrets(&out, &r)
	pr.queue(&out, &r)
	out.FairShare = pr.fairShare(&r)
	if !r.Idle.Since.IsZero() {
		out.Idle = &r.Idle
	}
	out.Patching = pr.patching(&r)
	pr.imageNews(&out, &r)
	pr.times(&out, &r)
	out.Change, out.Apps, out.Run = pending(pr.v, &r), appsFor(pr.source.Apps(r), true), pr.run(&r)
	out.Jobs, out.Files = pr.source.ShowsJobs(r), pr.fileAccess(&r)
	return out
}

func (pr *Presenter) fairShare(r *model.Reservation) *api.FairShare {
	if follows := r.Spec.Elastic() && r.Opens == ""; !follows || r.State != api.StateActive {
		return nil
	}
	if share, ok := pr.source.FairShares()[r.Project]; ok {
		return &share
	}
	return nil
}

// showsSecrets reports whether the reader may see the secrets of a cluster. That needs the right to change it, and a
// token that a leader has checked.
func (pr *Presenter) showsSecrets(r *model.Reservation) bool {
	return pr.reader != nil && !pr.reader.Stale && pr.reader.MayDo(caller.Change, pr.v.OwnershipOf(r))
}

// hideSecrets leaves the webhook's path and the user data out of the specification, unless the reader may see them.
func (pr *Presenter) hideSecrets(out *api.Reservation, r *model.Reservation) {
	if pr.reader != nil && !pr.showsSecrets(r) && r.Spec.Notify != nil {
		if out.Spec.Notify = new(r.Spec.Notify.WithoutSecrets()); pr.hidesPeople(r.Project) {
			out.Spec.Notify.Mail = ""
		}
	}
	if !pr.showsSecrets(r) {
		out.Spec.UserData = ""
	}
}

// run returns the status of a reservation's run, or nil if it has none.
func (pr *Presenter) run(r *model.Reservation) *api.RunStatus {
	if r.Spec.Run == nil {
		return nil
	}
	status := r.Run.Status
	status.State = cmp.Or(status.State, api.RunWaiting)
	if pr.Brief || !pr.showsSecrets(r) {
		status.Log = ""
	}
	return &status
}

// periods returns the times in which a reservation ran. The last one may still be open.
func (pr *Presenter) periods(r *model.Reservation) []api.Period {
	var out []api.Period
	for i := range r.Periods {
		p := &r.Periods[i]
		ran := p.RanUntil(pr.v.Clock())
		out = append(out, api.Period{Start: p.Start, End: timeOrNil(p.End), Reason: p.Reason, PlannedStart: p.PlannedStart, PlannedEnd: p.PlannedEnd,
			Seconds: ran.Seconds, NodeSeconds: ran.NodeSeconds, CPUSeconds: ran.CPUSeconds, MemoryMiBSeconds: ran.MemoryMiBSeconds})
	}
	return out
}

// times adds what is said about the slot beyond its start and end.
func (pr *Presenter) times(out *api.Reservation, r *model.Reservation) {
	switch {
	case !r.ReadyAt.IsZero() && r.Provision.Before(r.Start): // what started at once was neither
		early := int64(r.Start.Sub(r.ReadyAt) / time.Second)
		out.Early = &early
	case r.State == api.StateBooked || r.State == api.StateProvisioning:
		if pr.v.LostDataText(r) == nil { // otherwise that is up to its owner
			out.Expected = new(r.Expected(Now(pr.v)))
		}
	case r.State == api.StateWaitlisted:
		w := &api.Wait{Earliest: r.Wait.Earliest, Latest: r.Wait.Latest, Passed: r.Wait.Passed, Message: r.Wait.Message}
		if pr.waiting == nil {
			pr.waiting = map[string]int{}
			for i, o := range pr.v.Waitlist() {
				pr.waiting[o.ID] = i + 1
			}
		}
		w.Position = pr.waiting[r.ID]
		out.Wait = w
	}
	if r.Reprieved() {
		out.ParksUntil = r.Reprieve.Until
	}
	isParked := r.State == api.StateParked || r.Outcome == api.StateParked
	if isParked && r.FormerEnd.After(r.End) {
		out.FormerEnd = r.FormerEnd
	}
	if r.State != api.StateParked && !r.Kept {
		out.ParkedUntil = nil
	}
}

// pending is the change of a running cluster that is still under way.
func pending(v *fsm.View, r *model.Reservation) *api.PendingChange {
	p := &api.PendingChange{}
	for i := range r.Nodes {
		n := &r.Nodes[i]
		switch {
		case n.Extra(): // nobody has asked for it
		case n.Leaving:
			p.Leaving = append(p.Leaving, n.Name)
			if !n.LeaveBy.IsZero() {
				p.Deadline = &n.LeaveBy
			}
			p.Message = cmp.Or(p.Message, n.Message)
		case n.Joining:
			p.Joining = append(p.Joining, n.Name)
		}
	}
	plugging := v.Plugging(r)
	p.Message = strings.Trim(p.Message+"; "+plugging, "; ")
	if !r.Live() || len(p.Leaving)+len(p.Joining) == 0 && plugging == "" {
		return nil
	}
	return p
}

// Series returns a series with its dates.
func (pr *Presenter) Series(x model.Series) api.Series {
	out := api.Series{ID: x.ID, Name: x.Name, Project: x.Project, Zone: x.Spec.Slot.Zone, Repeat: x.Spec.Slot.Repeat, Except: x.Spec.Slot.Except,
		Created: x.Created, Reservations: []api.Reservation{}, Owner: x.Owner}
	out.OwnerName, out.CoOwners = pr.owners(fsm.SeriesOwnership(&x))
	if pr.reader != nil {
		out.May = rights.OnSeries(*pr.reader, &x)
	}
	for _, r := range pr.v.OfSeries(x.ID) {
		out.Reservations = append(out.Reservations, pr.Reservation(r))
	}
	return out
}

// Approval returns a request for approval.
func Approval(v *fsm.View, who caller.Caller, a *model.Approval) api.Approval {
	out := api.Approval{ID: a.ID, Name: a.Offer.Name, Devices: a.Offer.Devices, Project: a.Project, State: a.State, By: a.By, Reason: a.Reason, Beyond: append([]string{}, a.Beyond...),
		Start: a.Offer.Parts[0].Start, End: a.Offer.Parts[0].End, Workers: a.Offer.Workers, Shape: a.Offer.Shape, Held: a.Held,
		Created: a.Created, Expires: a.Expires, DecidedBy: a.Decision.By, Answer: a.Decision.Reason, Reservation: a.Reservation, Series: a.Series}
	out.Closed = timeOrNil(a.Closed)
	out.MayWithdraw = who.MayDo(caller.Book, caller.Ownership{Project: a.Project, Owner: a.Owner})
	if h, pending := v.Hold(a.ID); pending && a.Series == nil { // the project may have booked more since
		if now := v.Beyond(&h, Now(v)); len(now) > 0 {
			out.Beyond = now
		}
	}
	return out
}

// appsFor returns the applications that an account may open.
func appsFor(apps []api.RollApp, admin bool) (out []api.App) {
	for _, a := range apps {
		if admin || !a.Admins {
			out = append(out, a.App)
		}
	}
	return out
}

// IsBehindNAT reports whether a cluster's frontend is behind NAT, or can get no other address when it starts.
func IsBehindNAT(v *fsm.View, r *model.Reservation) bool {
	meta, _ := v.Meta()
	if meta.Pools.NAT == "" {
		return false
	}
	if a, ok := v.PromisedAddress(r); ok {
		return meta.Pools.BehindNAT(a.Value)
	}
	return !meta.Pools.NeedPublicBridge() || len(r.Nodes) > 0 && meta.Pools.BehindNAT(r.Nodes[0].PublicIP)
}

// PublicAddress returns the address of a cluster's frontend while hosts carry it. A frontend behind NAT has none.
func PublicAddress(v *fsm.View, r *model.Reservation) netip.Addr {
	if r.Bound && r.State != api.StateParked {
		for i := range r.Nodes {
			if r.Nodes[i].Role == api.RoleFrontend && !v.BehindNAT(r.Nodes[i].PublicIP) {
				addr, _ := netip.ParseAddr(r.Nodes[i].PublicIP) // the zero one is no address
				return addr
			}
		}
	}
	return netip.Addr{}
}
