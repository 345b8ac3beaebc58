package agent

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strconv"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/rolls/nocloud"
)

// A node of an imported image boots by its own loader, and has no program of vcn. No command is run in it.
// It gets its configuration from its seed, at each start.

// bootLookEvery is how often such a node is looked at while it boots: libvirt has no event for its port.
const bootLookEvery = time.Second

// keepCloudSeed returns the path of a node's seed. It is made anew unless the node's machine is up.
func (a *Agent) keepCloudSeed(dir string, n model.NodeWork, c model.ClusterWork, s seen) (string, error) {
	path := filepath.Join(dir, "seed-"+strconv.FormatUint(n.Generation, 10)+".iso")
	d, have := s.domains[nodeKey(n.Reservation, n.Node)]
	up := have && d.Generation >= n.Generation && (d.State == hostops.DomainRunning || d.State == hostops.DomainPaused)
	if err := a.cfg.Files.Find(path); up && !errors.Is(err, fs.ErrNotExist) {
		return path, err
	}
	data, err := clusterData(c, a.cfg.Site)
	if err != nil {
		return "", fmt.Errorf("describe cluster %s: %w", c.Name, err)
	}
	iso, err := nocloud.Seed{Cluster: data, Node: n.Node, Disk: n.Volume, UserData: c.UserData}.ISO()
	if err != nil {
		return "", fmt.Errorf("node %s: %w", n.Node, err)
	}
	if err := a.cfg.Files.Write(path, iso); err != nil {
		return "", err
	}
	var state liveState // a machine that is up or migrates has booted with a seed that is not known here
	if !up && n.Migration == nil {
		state.Cluster = a.memos.of(c, a.cfg.Site).sum()
	}
	return path, writeLive(a.cfg.Files, dir, state)
}

// diffCloudSeed adds to a running node's action whether it may have booted with another configuration.
func diffCloudSeed(in diffInput, n model.NodeWork, act *action) {
	if act.object.State != model.ObjReady {
		act.due = in.now.Add(bootLookEvery)
	} else if have := in.seen.lives[nodeKey(n.Reservation, n.Node)]; have == nil || have.Cluster != in.sums[n.Reservation] {
		act.object.Config = api.ConfigDeferred
	}
}
