package agent

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/rolls/guestapi"
)

// The agent asks its nodes how full their file systems are. The loop hears only of warnings that come or go.

const (
	// SpaceEvery is the usual Config.SpaceEvery.
	SpaceEvery = 15 * time.Second
	// workersSlower is how many times less often a worker is asked than a frontend.
	workersSlower = 4
	// A node that takes long to answer is left alone spaceRest times as long, and at most spaceRestMax.
	spaceRest    = 10
	spaceRestMax = 5 * time.Minute
	spaceTimeMax = 30 * time.Second
	spaceAtOnce  = 2

	// fileSystemsMax and pathMax bound what is taken of a node's answer.
	fileSystemsMax = 16
	pathMax        = 64
	scratchPath    = "/scratch"
)

// fill is how full a file system is, as people are told.
type fill int

const (
	roomy fill = iota
	nearlyFull
	full
)

// fillOf returns the fill of a file system. Each level ends further down than it begins, so that a file system
// at the border does not warn again and again.
func fillOf(f api.FileSystem, was fill) fill {
	percent, bytes, files := 90.0, int64(16<<20), int64(16)
	if was >= nearlyFull {
		percent = 85
	}
	if was == full {
		bytes, files = 4*bytes, 4*files
	}
	switch {
	case f.Percent() < percent:
		return roomy
	case f.FreeBytes < bytes, f.Files > 0 && f.FreeFiles < files:
		return full
	}
	return nearlyFull
}

// space is what is known of one node's file systems.
type space struct {
	next     time.Time // when to ask again
	measured bool
	written  int64 // bytes, by the host's meter before the measurement
	systems  []api.FileSystem
	fills    map[string]fill // by path
	warning  string
}

// with returns what is known after a measurement.
func (s space) with(systems []api.FileSystem) space {
	now := space{measured: true, systems: systems, fills: map[string]fill{}}
	var texts []string
	for _, f := range systems {
		level := fillOf(f, s.fills[f.Path])
		if now.fills[f.Path] = level; level != roomy {
			texts = append(texts, api.DiskWarning(f.Path, level == full))
		}
	}
	now.warning = strings.Join(texts, ", ")
	return now
}

// probeSpace measures the nodes that are due. It returns the pause before the next round.
func (a *Agent) probeSpace(ctx context.Context) time.Duration {
	var asking sync.WaitGroup
	slots := make(chan struct{}, spaceAtOnce)
	as, due := a.spaceDue()
	written := map[hostops.LeasedNode]int64{}
	if a.cfg.Meters != nil && len(due) > 0 {
		ctx, cancel := context.WithTimeout(ctx, meterTimeMax)
		defer cancel()
		meters, _ := a.cfg.Meters.Meters(ctx) // without them every node is asked
		for _, m := range meters {
			written[hostops.LeasedNode{Reservation: m.Reservation, Node: m.Node, Generation: m.Generation}] = m.Disk.WrittenBytes
		}
	}
	for _, n := range due {
		slots <- struct{}{}
		asking.Go(func() {
			defer func() { <-slots }()
			a.measure(ctx, n, as.Clusters[n.Reservation], written[leasedNode(n)])
		})
	}
	asking.Wait()
	return a.cfg.SpaceEvery
}

// spaceDue returns the nodes that are to be asked now, and forgets those that are no longer here.
func (a *Agent) spaceDue() (as model.Assignment, due []model.NodeWork) {
	a.mu.Lock()
	defer a.mu.Unlock()
	here := map[hostops.LeasedNode]bool{}
	for _, n := range a.assign.Nodes {
		here[leasedNode(n)] = true
		if askable(n) && !a.spaces[leasedNode(n)].next.After(time.Now()) {
			due = append(due, n)
		}
	}
	maps.DeleteFunc(a.spaces, func(n hostops.LeasedNode, _ space) bool { return !here[n] })
	return a.assign, due
}

// measure asks one node, unless it has written nothing since its last answer. What it said before stands if it does not answer.
func (a *Agent) measure(ctx context.Context, n model.NodeWork, c model.ClusterWork, written int64) {
	ctx, cancel := context.WithTimeout(ctx, spaceTimeMax)
	defer cancel()
	a.mu.Lock()
	was := a.spaces[leasedNode(n)]
	a.mu.Unlock()
	names, _ := n.Software(c)
	scratch := n.Frontend && slices.ContainsFunc(names, func(r string) bool { return strings.HasPrefix(r, "scratch@") })
	if written > 0 && written == was.written && !scratch {
		return
	}
	began, now := time.Now(), was
	systems, err := a.listFileSystems(ctx, n, a.spaceCommand(ctx, n, c))
	if err == nil && scratch {
		shared, err := a.listFileSystems(ctx, n, dfCommand(scratchPath))
		if err != nil {
			shared = was.systems
		}
		if i := slices.IndexFunc(shared, func(f api.FileSystem) bool { return f.Path == scratchPath }); i >= 0 {
			systems = append(systems, shared[i])
		}
	}
	if err == nil {
		now = was.with(systems)
		now.written = written
	}
	now.next = began.Add(min(spaceRest*time.Since(began), spaceRestMax))
	if rested := began.Add(workersSlower * a.cfg.SpaceEvery); !n.Frontend && now.measured && rested.After(now.next) {
		now.next = rested
	}
	a.mu.Lock()
	a.spaces[leasedNode(n)] = now
	a.mu.Unlock()
	if now.measured != was.measured || now.warning != was.warning {
		a.poke()
	}
}

// spaceCommand returns the command that lists a node's own file systems.
func (a *Agent) spaceCommand(ctx context.Context, n model.NodeWork, c model.ClusterWork) []string {
	names, packages := n.Software(c)
	if recipe, err := a.resolve(ctx, names, packages, n.Appliance); err == nil && slices.Contains(recipe.Abilities(), guestapi.Space) {
		return []string{guestapi.Space.Path()}
	}
	command := dfCommand()
	for _, fsType := range guestapi.LocalFileSystems {
		command = append(command, "--type="+fsType)
	}
	return command
}

func dfCommand(paths ...string) []string {
	return append([]string{timeoutProgram, "--signal=KILL", "10", "df", "--block-size=1", "--output=used,avail,iused,iavail,target"}, paths...)
}

// listFileSystems returns the file systems that a command in a node lists, sorted by path.
func (a *Agent) listFileSystems(ctx context.Context, n model.NodeWork, command []string) ([]api.FileSystem, error) {
	out, err := a.inGuest(ctx, n, nil, command...)
	if err != nil {
		return nil, err
	}
	var all []api.FileSystem
	for line := range strings.Lines(out) {
		if f, ok := guestapi.ParseFileSystem(line); ok && len(all) < fileSystemsMax {
			all = append(all, api.FileSystem{Node: n.Node, Path: words(f.Path[:min(len(f.Path), 1+pathMax)]),
				UsedBytes: f.UsedBytes, FreeBytes: f.FreeBytes, Files: f.Files, FreeFiles: f.FreeFiles})
		}
	}
	slices.SortFunc(all, func(a, b api.FileSystem) int { return strings.Compare(a.Path, b.Path) })
	return all, nil
}
