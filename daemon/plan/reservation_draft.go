package plan

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"uuid"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/placement"
	"vcn/rolls"
)

// draft is the part of a reservation that needs no state. It is made without the planner's lock.
type draft struct {
	spec    api.Spec // with defaults and project
	written api.Spec // without the sizes that may grow; see reservation_sizes.go
	owner   string
	window  api.Window
	grace   time.Duration
	parkFor time.Duration
	id      string
	nodes   []model.Node
	users   []model.User
	asked   []api.User // the accounts before those of members were named
	rolls   []string
	recipes map[string]resolved // by appliance
	// undeletePeriod is the time for which its homes stay booked after its other disks.
	undeletePeriod time.Duration
	copySpace      copySpace // that its disks must leave free
	// pinStorage means that the volumes exist, and stay on the hosts in the nodes' Storage.
	pinStorage bool
	ownHomes   bool   // the homes get a disk of their own
	homeStore  string // see homeStore
	brief      bool   // a refusal needs no reasons
	quota      *quota // by the state that it is planned on; see round.limit
	exempt     bool   // the limits of its project do not bind it
	// slot is what a search without the lock has found. Else the first start counts.
	slot  *slotTimes
	wants []placement.NodeRequest // what the nodes need, once it is asked for
	set   string                  // see recipeSet
	// unchecked says why the packages were not checked.
	unchecked string
	// firmware is that of its imported image.
	firmware api.Firmware
	closed   bool // by its own rules, or by those of its project
	// opens and byStaff are those of an opening.
	opens   string
	byStaff bool
	// files is that of an access to files.
	files model.FileAccess
}

// recipeSet returns the draft's recipes as one string.
func (d *draft) recipeSet() string {
	if d.set == "" {
		list := make([]string, 0, len(d.recipes))
		for _, r := range d.recipes {
			list = append(list, r.digest)
		}
		d.set = recipeSet(list)
	}
	return d.set
}

// request returns what the draft needs of placement in a slot.
func (d *draft) request(s slotTimes) placement.Request {
	if d.wants == nil {
		d.wants = nodeRequests(d.nodes, d.pinStorage)
	}
	q := placeRequest(d.wants, s)
	q.Brief, q.HomeStore = d.brief, d.homeStore
	return d.copySpace.leftFreeBy(q, &d.spec, s)
}

// newDraft validates a specification and returns its draft. The error is a *Refusal if the
// specification is at fault.
func (r *round) newDraft(spec api.Spec, owner string) (*draft, error) {
	written := spec.DefaultsExceptSizes()
	spec = spec.Defaults()
	if err := r.validate(spec); err != nil {
		return nil, err
	}
	if err := r.checkScratch(spec); err != nil {
		return nil, err
	}
	spec, err := withStorage(r.state.View(), withSiteLimits(r.state.View(), spec))
	if err != nil {
		return nil, err
	}
	asked := spec.Users
	if spec.Users, err = withMembers(r.state.View(), spec, owner); err != nil {
		return nil, err
	}
	if spec.Run, err = withRunUser(r.state.View(), spec, owner); err != nil {
		return nil, err
	}
	if err := accountsFit(spec.Users, 1); err != nil {
		return nil, err
	}
	if spec.Image == "" {
		spec.OS = r.chooseOS(spec.OS, spec.Project, spec.AllRolls())
	}
	if err := checkAccess(r.state.View(), &spec, spec.Reach, spec.ReachFrom); err != nil {
		return nil, err
	}
	d := &draft{spec: spec, written: written, owner: owner, asked: asked, closed: r.state.View().Perimeter(spec.Project, &spec) != nil}
	d.homeStore = homeStore(r.state.View(), &spec)
	d.undeletePeriod, d.copySpace = r.state.View().UndeletePeriod(), copySpaceOf(r.state.View(), spec.Project)
	if d.window, err = spec.ResolveWindow(r.now); err != nil {
		return nil, SlotRefusal(err)
	}
	d.grace = spec.Grace()
	if spec.AtEnd != nil && spec.AtEnd.Action == api.EndPark {
		d.parkFor = spec.ParkFor()
	}
	if spec.Image != "" {
		err = d.useImported(r.state.View(), r.now)
	} else if err = d.resolveRolls(r.recipes); err == nil {
		d.unchecked, err = r.checkSoftware(d)
	}
	if err != nil {
		return nil, err
	}
	if err := cmp.Or(d.checkNotebooks(), checkHomeRolls(spec, d.rolls), d.checkHardware(r.state.View(), "workers", spec.Workers), d.checkElastic(r.state.View())); err != nil {
		return nil, err
	}
	if err := checkNoWorkers(spec, d.rolls); err != nil {
		return nil, err
	}
	d.ownHomes = servesHomeDisk(d.rolls)
	d.nodes, d.users = d.layOut(), fsm.Accounts(spec)
	d.id = uuid.NewV7().String()
	return d, nil
}

// layOut returns the nodes of the draft's specification.
func (d *draft) layOut() []model.Node {
	nodes := fsm.WithFirmware(fsm.WithOverhead(layOut(d.spec, d.ownHomes)), d.firmware == api.FirmwareUEFI)
	nodes[0].Closed = d.closed
	return nodes
}

// validate refuses a specification that no state could make possible.
func (r *round) validate(spec api.Spec) error {
	errs := append(spec.Validate(), spec.ExpiredKeys(r.now)...)
	dropped, _ := spec.CheckUserData()
	errs = append(errs, dropped...)
	if spec.Project == "" {
		errs = append(errs, api.FieldError{Field: "project", Want: "the project that this is for (an operator's token has none of its own)"})
	}
	if len(errs) == 0 {
		errs = r.untellable(spec.Notify)
	}
	if len(errs) == 0 {
		return nil
	}
	p := invalid("", errs)
	p.Remedies = advice{wording.Do("correct the fields named above")}
	return p
}

func (d *draft) resolveRolls(rs *recipes) error {
	appliances := []string{api.FrontendName}
	for _, g := range d.spec.Workers {
		appliances = append(appliances, g.Appliance)
	}
	d.recipes = map[string]resolved{}
	for i, a := range appliances {
		if _, ok := d.recipes[a]; ok {
			continue
		}
		r, err := rs.resolve(d.spec.Project, systemOf(d.spec.OS), d.spec.AllRolls(), d.spec.Packages, a)
		var unknown *rolls.ApplianceError
		switch {
		case errors.As(err, &unknown) && i > 0:
			return noAppliance(fmt.Sprintf("workers[%d].appliance", i-1), unknown, api.FrontendName)
		case err != nil:
			return rollProblem("rolls", d.spec.Rolls, err)
		}
		d.recipes[a] = r
	}
	d.rolls = d.recipes[api.FrontendName].names
	if err := checkSystem(d.recipes[api.FrontendName].recipe); err != nil {
		return err
	}
	if len(d.spec.Volumes) > 0 && !d.recipes[api.FrontendName].recipe.MountsVolumes() {
		return invalid("its rolls cannot mount data volumes", []api.FieldError{{
			Field: "rolls", Value: strings.Join(d.spec.Rolls, " "), Want: "a version of the roll home that mounts data volumes: leave its version out"}})
	}
	if len(d.spec.Expose) > 0 && !d.recipes[api.FrontendName].recipe.ExposesPorts() {
		return invalid("its rolls cannot open ports to the public", []api.FieldError{{
			Field: "rolls", Value: strings.Join(d.spec.Rolls, " "), Want: "a version of the roll base that opens ports: leave its version out"}})
	}
	return cmp.Or(d.checkShareRolls(), d.checkMounts(), d.checkRunRolls(), checkKeepPaths(d.spec, d.recipes[api.FrontendName].recipe))
}

// noAppliance refuses an appliance that the rolls do not know, and names those that they know
// but for one that the field cannot have.
func noAppliance(field string, e *rolls.ApplianceError, not string) error {
	known := slices.DeleteFunc(slices.Clone(e.Known), func(a string) bool { return a == not })
	return invalid("there is no such appliance", []api.FieldError{{Field: field, Value: e.Appliance,
		Want: "an appliance that its rolls know: " + strings.Join(known, ", ")}})
}

// nodeRequests returns what nodes need of placement. pinned keeps them on their hosts. Extra workers need nothing:
// they are not booked for the slot, and site leaves their bookings in the inventory.
func nodeRequests(nodes []model.Node, pinned bool) []placement.NodeRequest {
	out := make([]placement.NodeRequest, len(nodes))
	for i := range nodes {
		n := &nodes[i]
		if out[i] = nodeRequest(n); n.Extra() {
			out[i] = placement.NodeRequest{Name: n.Name, Local: n.LocalDisk}
		}
		if pinned {
			out[i].Host, out[i].Storage = n.Host, n.Location().Server()
			if n.Role == api.RoleFrontend {
				out[i].Needs = n.NeedsBeyond(model.Lenders(nodes))
			}
		}
	}
	return out
}

// nodeRequest returns what one node needs, on any host.
func nodeRequest(n *model.Node) placement.NodeRequest {
	q := placement.NodeRequest{Name: n.Name, Frontend: n.Role == api.RoleFrontend, Apart: n.Appliance == api.DataAppliance, Local: n.LocalDisk,
		Needs: n.Needs(), Disk: n.DiskNeeds().Plus(n.DiskRates()), Overhead: n.Overhead(), Kinds: n.Kinds(), DiskClass: n.DiskClass, Full: needsFullMachine(n),
		VolumeBytes: n.LargestVolume(), RetainedBytes: n.HomeBytes}
	if q.Local {
		q.Needs, q.Disk = q.Needs.Plus(q.Disk), fsm.Amounts{}
	}
	return q
}

// record returns the draft as a reservation: in a slot, and on the seats of a plan.
func (d *draft) record(s slotTimes, plan placement.Plan) model.Reservation {
	r := model.Reservation{
		ID: d.id, Name: d.spec.Name, Project: d.spec.Project, Owner: d.owner, State: api.StateBooked,
		Start: s.start, End: s.end, Provision: s.provision, Lead: s.lead, Asap: d.window.Asap, Grace: s.grace, Zone: d.spec.Slot.Zone,
		Spec: d.spec, Nodes: slices.Clone(d.nodes), Users: d.users, Rolls: d.rolls, Recipes: map[string]string{}, Opens: d.opens, ByStaff: d.byStaff,
		Files: d.files, ReplacesDisks: true, SocketsByMemory: true,
	}
	for a, rec := range d.recipes {
		r.Recipes[a] = rec.digest
	}
	sit(r.Nodes, plan)
	return r
}

// workers counts the workers of a specification that run jobs.
func workers(s api.Spec) int {
	n := 0
	for _, g := range s.Workers {
		if g.RunsJobs() {
			n += g.Count
		}
	}
	return n
}

// appliances lists the appliances of the draft in order.
func (d *draft) appliances() []string {
	return slices.Sorted(maps.Keys(d.recipes))
}
