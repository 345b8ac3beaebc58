package agent

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/rolls"
)

// keepSeed returns the path of a node's seed ISO, and makes it if it is not there.
// A seed is made once for each generation and size: one that another version of vcnd
// renders differently would undo what the node's owner has changed since. Only the seed of a node
// that has migrated here is made again, because its first boot here would apply it. So is that of a frontend with a new gateway.
func (a *Agent) keepSeed(ctx context.Context, dir string, n model.NodeWork, c model.ClusterWork, s seen) (string, error) {
	key, image := nodeKey(n.Reservation, n.Node), s.images[n.ImageDigest]
	path := filepath.Join(dir, seedName(n))
	arrived := s.lives[key] != nil && s.lives[key].Arrived
	outdated := s.domains[key].State != hostops.DomainPaused && (arrived || a.seedHasOldGateway(path, n, c))
	if err := a.cfg.Files.Find(path); !outdated && !errors.Is(err, fs.ErrNotExist) {
		return path, err
	}
	made, err := a.render(ctx, n, c, image, true)
	if err != nil {
		return "", err
	}
	iso, err := rolls.SeedISO(made.seed)
	if err != nil {
		return "", fmt.Errorf("pack seed of node %s: %w", n.Node, err)
	}
	if err := writeGiven(a.cfg.Files, dir, made.files); err != nil {
		return "", err
	}
	// First: a seed that is here without it is one of an older release.
	if err := writeLive(a.cfg.Files, dir, made.state); err != nil {
		return "", err
	}
	return path, a.cfg.Files.Write(path, iso)
}

// seedName returns the name of a node's seed. Rolls derive settings from the node's size, so a resize changes it.
func seedName(n model.NodeWork) string {
	if n.Resizes == 0 {
		return fmt.Sprintf("seed-%d.iso", n.Generation)
	}
	return fmt.Sprintf("seed-%d-%d.iso", n.Generation, n.Resizes)
}

// seedHasOldGateway reports whether a frontend's seed names another gateway than its assignment. It looks for the
// line of /etc/vcn/net, which the seeds of all releases have uncompressed.
func (a *Agent) seedHasOldGateway(path string, n model.NodeWork, c model.ClusterWork) bool {
	if !n.Frontend || c.PublicGateway == "" {
		return false
	}
	iso, err := a.cfg.Files.Read(path)
	if err != nil {
		return false
	}
	nic := fmt.Sprintf("%s %s/%d", c.Nodes[0].PublicMAC, c.Nodes[0].PublicIP, c.PublicBits)
	return bytes.Contains(iso, []byte(nic)) && !bytes.Contains(iso, []byte(nic+" "+c.PublicGateway+"\n"))
}

// rendered is a node's configuration.
type rendered struct {
	seed, live []byte          // tars
	files      rolls.LiveFiles // of live; nil if it is small enough to be sent whole
	tails      bool            // the node can add to a file
	state      liveState       // of a node that has it
}

// render makes the part of a node's seed that changes while it runs, and with whole also the seed.
func (a *Agent) render(ctx context.Context, n model.NodeWork, c model.ClusterWork, image hostops.Image, whole bool) (rendered, error) {
	var out rendered
	if image.Recipe == "" {
		return out, fmt.Errorf("render seed of node %s: its image is not here", n.Node)
	}
	names, packages := n.Software(c)
	recipe, err := a.resolve(ctx, names, packages, n.Appliance)
	if err != nil {
		return out, fmt.Errorf("resolve rolls of node %s: %w", n.Node, err)
	}
	recipe.System, recipe.Edition = image.Manifest.System, image.Manifest.Edition
	if have := recipe.Digest(); have != image.Recipe {
		return out, fmt.Errorf("render seed of node %s: its image was made of recipe %.12s, the rolls of this vcnd make %.12s", n.Node, image.Recipe, have)
	}
	memo := a.memos.of(c, a.cfg.Site)
	data, err := memo.data()
	if err != nil {
		return out, fmt.Errorf("describe cluster %s: %w", c.Name, err)
	}
	if whole {
		if out.seed, out.live, err = rolls.RenderBoth(data, n.Node, recipe, image.Manifest); err != nil {
			return out, fmt.Errorf("render seed of node %s: %w", n.Node, err)
		}
	} else if out.live, err = rolls.RenderLive(data, n.Node, recipe, image.Manifest); err != nil {
		return out, fmt.Errorf("render live files of node %s: %w", n.Node, err)
	}
	if len(out.live) > wholeBytesMax {
		out.tails = recipe.TakesTails()
		if out.files, err = rolls.ListLive(out.live); err != nil {
			return out, fmt.Errorf("list live files of node %s: %w", n.Node, err)
		}
	}
	out.state = liveState{Cluster: memo.sum(), Tar: tarDigest(out.live), Listed: out.files != nil, Sizes: sizesSum(n, c)}
	return out, nil
}

// clusterData turns what the state says of a cluster, and the host of the site, into
// what seeds are rendered from. The frontend is every worker's gateway.
func clusterData(c model.ClusterWork, site rolls.Site) (rolls.Cluster, error) {
	site.Resolvers = reachableResolvers(site.Resolvers, c.Closed)
	out := rolls.Cluster{ID: c.ID, Name: c.Name, Project: c.Project, Subnet: c.Subnet, End: c.End, Secrets: c.Secrets, Site: site, HomeQuota: c.HomeQuota, KeepPaths: c.KeepPaths, MinWorkers: c.MinWorkers}
	subnet, err := netip.ParsePrefix(c.Subnet)
	if err != nil {
		return out, fmt.Errorf("read subnet: %w", err)
	}
	plen := "/" + strconv.Itoa(subnet.Bits())
	frontend := ""
	for _, n := range c.Nodes {
		if n.Role == api.RoleFrontend {
			frontend = n.PrivateIP
		}
	}
	for _, n := range c.Nodes {
		node := nodeData(c, n)
		node.Private = rolls.NIC{MAC: n.PrivateMAC, Address: n.PrivateIP + plen, DNS: site.Resolvers}
		if n.Role == api.RoleFrontend {
			node.Successor = n.Successor
			node.Public = &rolls.NIC{MAC: n.PublicMAC, Address: n.PublicIP + "/" + strconv.Itoa(c.PublicBits), Gateway: c.PublicGateway, DNS: site.Resolvers}
		} else {
			node.Private.Gateway = frontend
		}
		out.Nodes = append(out.Nodes, node)
	}
	out.Spare, out.ExtraFor = spareNodes(c), c.ExtraFor
	inGroup := make(map[string]bool, len(c.ProjectGroup))
	for _, name := range c.ProjectGroup {
		inGroup[name] = true
	}
	for _, u := range c.Users {
		if u.Gone {
			out.Gone = append(out.Gone, u.Name)
			continue
		}
		out.Users = append(out.Users, rolls.User{Name: u.Name, UID: u.UID, Keys: u.Keys, Admin: u.Admin, InProjectGroup: inGroup[u.Name]})
	}
	out.AbsentUIDs, out.PatchWithin = c.AbsentUIDs, c.PatchWithin
	for _, m := range c.Mounts {
		out.Mounts = append(out.Mounts, rolls.Mount{Volume: hostops.GuestSerial(m.Volume), Name: m.Name, Path: m.Path, FrontendOnly: m.FrontendOnly, SizeBytes: m.SizeBytes, ReadOnly: m.ReadOnly})
	}
	for _, s := range c.Shares {
		out.Shares = append(out.Shares, rolls.Share(s))
	}
	for _, e := range c.Expose {
		p, err := api.ParsePorts(e)
		if err != nil {
			return out, fmt.Errorf("read ports to expose: %w", err)
		}
		ports, _, _ := strings.Cut(p.String(), "/")
		out.Exposed = append(out.Exposed, rolls.Ports{Protocol: p.Protocol, Range: ports})
	}
	return out, nil
}

// spareNodes returns the workers that schedulers know although the cluster does not have them. A run without workers
// has one that never comes, because Slurm does not start without any.
func spareNodes(c model.ClusterWork) (spare []rolls.Node) {
	add := func(g api.WorkerGroup, count int) {
		for _, name := range model.FreeNames(g.Name, c.Nodes, count) {
			spare = append(spare, nodeData(c, model.WorkerOf(g, "", name)))
		}
	}
	for _, g := range c.Elastic {
		add(g, model.Room(g, c.Nodes))
	}
	if c.EmptyGroup != nil {
		add(*c.EmptyGroup, 1)
	}
	return spare
}

// nodeData returns a node of a cluster without its addresses.
func nodeData(c model.ClusterWork, n model.Node) rolls.Node {
	node := rolls.Node{Name: n.Name, Role: string(n.Role), Appliance: n.Appliance, Group: n.Group, CPUs: n.CPUs, MemoryMiB: int(n.MemoryBytes >> 20),
		DiskMiB: int(n.DiskBytes >> 20), Topology: rolls.Topology(c.Topologies[n.Name]), Extra: n.Extra(), End: c.Ends[n.Name]}
	for pool, count := range n.Devices.All() {
		for range count {
			node.Devices = append(node.Devices, rolls.Device{Pool: pool, Port: hostops.DevicePort(len(node.Devices)), Card: slices.Contains(c.Cards, pool)})
		}
	}
	return node
}
