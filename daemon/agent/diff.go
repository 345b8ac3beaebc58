package agent

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
)

// action is what one object needs: a step to run, or none, and what to report
// of it meanwhile.
type action struct {
	key     string // kind/id: at most one step at a time
	what    string // names the step; another name resets its backoff
	removes bool
	// overtakes: a step of another name that still runs on this object is cancelled.
	overtakes bool
	pool      pool
	project   string    // with buildSteps: in whose turn it runs
	paced     bool      // wanted again and again, when it says so itself
	due       time.Time // with run nil: look again then
	run       func(ctx context.Context, a *Agent, progress func(string)) error
	object    model.Object
}

// diffInput is all that diff looks at.
type diffInput struct {
	assign      model.Assignment
	live        bool
	seen        seen
	now         time.Time
	netted      map[int]string
	served      map[string]string
	ranAt       map[string]time.Time // when a node was first told to run; diff adds to it
	workerDelay time.Duration
	boots       *boots
	storage     bool
	attaches    bool                        // disks of other hosts are attached by this host's kernel
	guests      bool                        // commands can be run in nodes
	readyAt     map[string]time.Time        // when a frontend first answered; diff adds to it
	sums        map[string]string           // clusterSums of assign
	drains      map[string]*drainState      // by reservation
	neighbours  bool                        // the public network can be asked who has an address
	rivals      map[string]rivalState       // by reservation; diff removes from it
	leased      map[hostops.LeasedNode]bool // nodes that may use their networks now; nil: all may
	began       time.Time                   // when this process began
	vouched     map[string]time.Time        // when this host last vouched for a volume
	offers      map[string]*offer           // by ticket
	spaces      map[hostops.LeasedNode]space
	inventories map[hostops.LeasedNode]inventoryState
	queues      map[hostops.LeasedNode]queueState
	comparisons map[hostops.LeasedNode]*comparison // diff adds to it, and removes from it
	runs        map[hostops.LeasedNode]runState
	uses        map[hostops.LeasedNode]use
	traffic     traffic
	transfers   transfers // diff removes from it
	bars        bars
	kept        keptBack
	drifts      map[hostops.LeasedNode]nodeDrift
	bootID      string
	rebootBegun string
	testsGuests bool
	testGuest   testGuestResult
}

// diff compares what is assigned with what is seen and returns one action for
// every object of either, sorted by key. It calls nothing.
func diff(in diffInput) []action {
	in.trackSchedulers()
	var volumes []action
	if in.storage {
		volumes = slices.Concat(diffVolumes(in), diffTransfers(in), diffBars(in))
	}
	if in.seen.staleExports {
		suspendSteps(volumes)
	}
	acts := slices.Concat(diffImages(in), diffNetworks(in), volumes, diffNodes(in), diffMirrors(in), diffDisks(in), diffDrains(in), diffNotices(in), diffRivals(in), diffDrift(in), diffReboot(in), diffTestGuest(in))
	slices.SortFunc(acts, func(a, b action) int { return cmp.Compare(a.key, b.key) })
	return acts
}

func diffNetworks(in diffInput) []action {
	var acts []action
	want := map[int]bool{}
	for _, n := range in.assign.Networks {
		want[n.VLAN] = true
		act := action{key: networkKey(n.VLAN), object: model.Object{
			Kind: model.KindNetwork, ID: strconv.Itoa(n.VLAN), Reservation: n.Reservation, State: model.ObjReady,
		}}
		got, ok := in.seen.networks[n.VLAN]
		if !ok || !got.Healthy || got.Reservation != n.Reservation || in.netted[n.VLAN] != digest(n) {
			act.what, act.run = "make network", ensureNetwork(n)
			if !ok || !got.Healthy {
				act.object.State, act.object.Message = model.ObjWorking, got.Detail
			}
		}
		acts = append(acts, act)
	}
	for vlan, n := range in.seen.networks {
		if want[vlan] {
			continue
		}
		act := action{key: networkKey(vlan), removes: true, object: model.Object{
			Kind: model.KindNetwork, ID: strconv.Itoa(vlan), Reservation: n.Reservation, State: model.ObjStopping,
		}}
		if in.live && !holdsDomain(in.seen, n.Reservation) {
			act.what, act.run = "remove network", removeNetwork(vlan)
		}
		acts = append(acts, act)
	}
	return acts
}

func holdsDomain(s seen, reservation string) bool {
	for _, d := range s.domains {
		if d.Reservation == reservation {
			return true
		}
	}
	return false
}

func diffNodes(in diffInput) []action {
	var acts []action
	want := map[string]bool{}
	in.boots.count(in)
	for _, n := range in.assign.Nodes {
		want[nodeKey(n.Reservation, n.Node)] = true
		acts = append(acts, diffPortals(in, n, diffBlocked(in, n, diffNode(in, n))))
	}
	for key, d := range in.seen.domains {
		if want[key] {
			continue
		}
		act := action{key: model.KindNode + "/" + key, removes: true, object: nodeObject(d.Reservation, d.Node, d.Generation, model.ObjStopping, "")}
		if in.live {
			act.what, act.run = "remove node", afterFarewell(in, d, removeNode(d.Reservation, d.Node))
			if farewellOf(in.assign, leasedDomain(d)) >= 0 {
				act.pool = stopSteps // it waits for a guest
			}
		}
		acts = append(acts, act)
	}
	for key := range in.seen.files {
		if _, runs := in.seen.domains[key]; runs || want[key] {
			continue
		}
		reservation, node, _ := strings.Cut(key, "/")
		act := action{key: model.KindNode + "/" + key, removes: true, object: nodeObject(reservation, node, 0, model.ObjStopping, "")}
		if in.live {
			act.what, act.run = "remove node", removeNode(reservation, node)
		}
		acts = append(acts, act)
	}
	for key := range in.ranAt {
		if !want[key] {
			delete(in.ranAt, key)
		}
	}
	for key := range in.readyAt {
		if !want[key] {
			delete(in.readyAt, key)
		}
	}
	return acts
}

func nodeObject(reservation, node string, generation uint64, state, msg string) model.Object {
	return model.Object{
		Kind: model.KindNode, ID: nodeKey(reservation, node), Reservation: reservation, Node: node,
		Generation: generation, State: state, Message: msg,
	}
}

func diffNode(in diffInput, n model.NodeWork) action {
	key := nodeKey(n.Reservation, n.Node)
	act := action{key: model.KindNode + "/" + key, object: nodeObject(n.Reservation, n.Node, n.Generation, model.ObjWaiting, "")}
	if d := in.seen.domains[key]; up(d) && d.Generation < n.Generation {
		act.object.Outdated = true
	} else if up(d) {
		act.object.CPU = d.CPU
	}
	if diffHeld(in, n, &act) || diffMigration(in, n, &act) {
		return act
	}
	if n.Stop {
		return diffStop(in, n, act)
	}
	if diffPower(in, n, &act) {
		return act
	}
	d, have := in.seen.domains[key]
	if have && d.Generation >= n.Generation {
		switch d.State {
		case hostops.DomainRunning:
			act.object.State, act.object.Message = model.ObjBooting, in.boots.message(n, in.seen.waits[key])
			act.object.Inventory = in.inventoryOf(n, d.Ready)
			if d.Ready {
				act.object.State = model.ObjReady
				act.object.Message, act.object.ShareTrouble = in.rivalMessage(n), in.shareTrouble(n)
				act.object.Measured, act.object.Full = in.spaces[leasedNode(n)].measured, in.spaces[leasedNode(n)].warning
				act.object.Queue, act.object.Quiet = in.queueOf(n), in.uses[leasedNode(n)].quiet
				act.object.Workers = in.workersOf(n)
				act.object.Run, act.object.Transferring = in.runs[leasedNode(n)].report, in.transferring(n)
			} else {
				in.uses[leasedNode(n)] = use{last: in.now} // it cannot be asked
			}
			switch {
			case diffLimits(in, n, &act):
				return act
			case d.Ready:
				diffLive(in, n, &act)
			default:
				diffBooting(in, n, &act)
			}
			if n.Imported {
				diffCloudSeed(in, n, &act)
			}
			return act
		case hostops.DomainPaused:
			if d.Starting {
				act.object.State, act.object.Message = model.ObjWorking, "starting"
				return act
			}
			// Stopped on an I/O error: it goes on once its disk answers again,
			// and stops again if it does not.
			act.object.State, act.object.Message = model.ObjPaused, d.Detail
			if nodeWaits(in, n) == "" {
				act.what, act.run = "resume node", startNode(n, in.assign.Clusters[n.Reservation], in.seen)
			}
			return act
		}
		act.object.State, act.object.Message = model.ObjOff, d.Detail
	}
	return diffStart(in, n, act)
}

// diffStart starts a node that does not run, once it has all that it needs. Its devices are checked while its disk
// is made.
func diffStart(in diffInput, n model.NodeWork, act action) action {
	key := nodeKey(n.Reservation, n.Node)
	d, have := in.seen.domains[key]
	if up(d) && (n.Devices != "" || nodeWaits(in, n) != "") {
		// An older generation may hold what this one waits for: its devices, or the shared store, which bars
		// this host while it runs one.
		act.what, act.run, act.pool = "end older generation", cutPower(n), stopSteps
		return act
	}
	if diffShares(in, n, &act) || diffDevices(in, n, &act) {
		return act
	}
	if wait := nodeWaits(in, n); wait != "" {
		if !have {
			act.object.Message, act.object.NoDisk = wait, n.NoDisk
		}
		return act
	}
	first, ok := in.ranAt[key]
	if !ok {
		first = in.now
		in.ranAt[key] = first
	}
	if !n.Frontend {
		if due := first.Add(in.workerDelay); due.After(in.now) {
			act.due, act.object.Message = due, "letting the frontend boot first"
			return act
		}
	}
	if !in.boots.admit(n, in.now) {
		act.due, act.object.Message = in.boots.next, "other nodes of its host boot first"
		return act
	}
	cluster := in.assign.Clusters[n.Reservation]
	act.what, act.run = "start node", startNode(n, cluster, in.seen)
	if len(n.Serves) > 0 || n.MemoryBytes > quickStartBytes {
		act.pool = longSteps // images may have to be packed, or huge pages gathered and cleared
	}
	act.object.State, act.object.Message = model.ObjWorking, "starting"
	return act
}

// diffStop powers a node off cleanly and takes it from this host.
func diffStop(in diffInput, n model.NodeWork, act action) action {
	key := nodeKey(n.Reservation, n.Node)
	delete(in.ranAt, key)
	if _, runs := in.seen.domains[key]; !runs && !in.seen.files[key] {
		act.object.State = model.ObjOff
		return act
	}
	act.removes, act.object.State, act.object.Message = true, model.ObjStopping, "powering off"
	if in.live {
		act.what, act.run, act.pool = "stop node", afterFarewell(in, in.seen.domains[key], stopNode(n)), stopSteps
	}
	return act
}

// nodeWaits says what a node needs before it can start, or nothing.
func nodeWaits(in diffInput, n model.NodeWork) string {
	if !n.Run {
		if n.Wait != "" {
			return n.Wait
		}
		return "its volume is not ready"
	}
	if im, ok := in.seen.images[n.ImageDigest]; !n.Imported && (!ok || im.Kernel == "") {
		return "the kernel is being fetched"
	}
	if slices.ContainsFunc(n.Serves, func(digest string) bool { return in.seen.images[digest].Root == "" }) {
		return "the image that its workers install is being fetched"
	}
	if net, ok := in.seen.networks[n.VLAN]; !ok || !net.Healthy {
		return "the private network is not up"
	}
	for i, d := range n.Disks() {
		if _, ok := in.seen.volumes[d.Volume]; !ok && d.Local() {
			if i == 0 {
				return "its volume is not here yet"
			}
			return "its data volume " + d.Volume + " is not here yet"
		}
	}
	return in.leaseWaits(n)
}

func diffImages(in diffInput) []action {
	var acts []action
	covered := map[string]bool{} // digests that an assigned image reports
	awaited := slices.ContainsFunc(in.assign.Images, func(w model.ImageWork) bool { return w.Build && !w.Ahead })
	for _, w := range in.assign.Images {
		act := action{key: imageKey(w.Recipe), object: model.Object{Kind: model.KindImage, ID: w.Recipe, State: model.ObjReady}}
		digestHere := w.Digest
		if digestHere == "" {
			digestHere = in.seen.recipes[w.Recipe]
		}
		im, ok := in.seen.images[digestHere]
		switch {
		case ok && (im.Root != "" || w.BootOnly):
			act.object.Digest, act.object.SizeBytes, act.object.BootOnly = im.Digest, im.SizeBytes, im.Root == ""
			covered[im.Digest] = true
			if w.Build { // until the state has learnt of the image
				act.object.Output = im.Manifest.Output
			}
		case w.Ahead && awaited:
			act.overtakes = true // it ends the build, if that runs
			act.object.State, act.object.Message = model.ObjWorking, hostops.BuildWaits
		case w.Ahead:
			act.what, act.run, act.pool = "build image ahead", buildImage(w), buildSteps
			act.object.State, act.object.Message = model.ObjWorking, "starting"
		case w.Build:
			act.what, act.run, act.pool, act.project = "build image", buildImage(w), buildSteps, w.Project
			act.overtakes = true // a build ahead of the same image begins again, because its programs have low priority
			act.object.State, act.object.Message = model.ObjWorking, "starting"
		case w.Digest == "":
			act.object.State, act.object.Message = model.ObjWaiting, "another host builds it"
		case len(w.Sources) == 0:
			act.object.State, act.object.Message = model.ObjWaiting, noSource
		default:
			// New sources give the step another name, so that it does not wait.
			act.what, act.run, act.pool = "fetch image from "+digest(w.Sources), fetchImage(w), longSteps
			act.object.State, act.object.Message = model.ObjWorking, "fetching"
			act.object.BootOnly = w.BootOnly
		}
		acts = append(acts, act)
	}
	for d, im := range in.seen.images {
		if covered[d] {
			continue
		}
		act := action{key: "kept-image/" + d, object: model.Object{
			Kind: model.KindImage, ID: im.Recipe, State: model.ObjReady, Digest: d, SizeBytes: im.SizeBytes, BootOnly: im.Root == "",
		}}
		if in.live && slices.Contains(in.assign.Retired, im.Recipe) {
			act.removes, act.what, act.run = true, "remove image", removeImage(d)
		}
		acts = append(acts, act)
	}
	return acts
}

// nothingHeld is true where nothing could be damaged: whole images at most are
// here or wanted.
func nothingHeld(acts []action) bool {
	return !slices.ContainsFunc(acts, func(act action) bool { return act.run != nil || act.object.Kind != model.KindImage })
}

func networkKey(vlan int) string    { return model.KindNetwork + "/" + strconv.Itoa(vlan) }
func volumeKey(id string) string    { return model.KindVolume + "/" + id }
func imageKey(recipe string) string { return model.KindImage + "/" + recipe }

// digest identifies a value by its JSON, to tell whether it is what was last
// made so.
func digest(v any) string {
	b, err := json.Marshal(v)
	if err != nil {
		panic("agent: value cannot be encoded: " + err.Error()) // plain data always can
	}
	h := sha256.Sum256(b)
	return hex.EncodeToString(h[:8])
}
