package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"

	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/rolls"
	"vcn/rolls/nocloud"
)

type runFunc = func(ctx context.Context, a *Agent, progress func(string)) error

func ensureNetwork(n model.NetworkWork) runFunc {
	return func(ctx context.Context, a *Agent, _ func(string)) error {
		spec := hostops.NetworkSpec{Reservation: n.Reservation, VLAN: n.VLAN}
		for _, p := range n.Peers {
			addr, err := netip.ParseAddr(p)
			if err != nil {
				return fmt.Errorf("read peer of network %d: %w", n.VLAN, err)
			}
			spec.Peers = append(spec.Peers, addr)
		}
		if _, err := a.cfg.Networks.Ensure(ctx, spec); err != nil {
			return fmt.Errorf("make network %d: %w", n.VLAN, err)
		}
		a.mu.Lock()
		a.netted[n.VLAN] = digest(n)
		a.mu.Unlock()
		return nil
	}
}

func removeNetwork(vlan int) runFunc {
	return func(ctx context.Context, a *Agent, _ func(string)) error {
		if err := a.cfg.Networks.Remove(ctx, vlan); err != nil {
			return fmt.Errorf("remove network %d: %w", vlan, err)
		}
		a.mu.Lock()
		delete(a.netted, vlan)
		a.mu.Unlock()
		return nil
	}
}

// makeVolume makes or grows a volume and, in the same step, serves it: the next round would
// find nothing else to do between the two.
func makeVolume(v model.VolumeWork, from hostops.Image) runFunc {
	return func(ctx context.Context, a *Agent, progress func(string)) error {
		got, err := a.cfg.Volumes.Ensure(ctx, hostops.VolumeSpec{ID: v.ID, SizeBytes: v.SizeBytes, Base: from.Root, Image: cmp.Or(from.CloneKey, v.ImageDigest),
			Copy: v.Copy, MayOverlay: v.MayOverlay})
		if err != nil {
			return fmt.Errorf("make volume %s: %w", v.ID, err)
		}
		if len(v.Access) == 0 {
			return nil
		}
		progress("publishing")
		return serveVolume(v, got.Path)(ctx, a, progress)
	}
}

// servedAs names what is served of a volume, and to whom.
func servedAs(v model.VolumeWork) string { return digest([]any{v.Access, v.SizeBytes}) }

func serveVolume(v model.VolumeWork, path string) runFunc {
	return func(ctx context.Context, a *Agent, _ func(string)) error {
		e := hostops.Export{Volume: v.ID, Path: path, IQN: hostops.TargetIQN(v.ID), Generation: v.Generation}
		for _, w := range v.Access {
			addr, err := netip.ParseAddr(w.Addr)
			if err != nil {
				return fmt.Errorf("read access of volume %s: %w", v.ID, err)
			}
			e.Access = append(e.Access, hostops.Access{Initiator: hostops.InitiatorIQN(w.Host), Addr: addr, User: w.User, Secret: w.Secret, Next: w.Next})
		}
		err := a.cfg.Targets.Publish(ctx, e)
		if errors.Is(err, hostops.ErrInvalid) && v.Migration != 0 {
			// A target process of release 0.1 knows no Next. It cuts the new host's session at the
			// switch, and the host logs in again.
			for i := range e.Access {
				e.Access[i].Next = false
			}
			err = a.cfg.Targets.Publish(ctx, e)
		}
		if err != nil {
			return fmt.Errorf("serve volume %s: %w", v.ID, err)
		}
		if err := a.cfg.Targets.Resize(ctx, v.ID); err != nil { // it may have grown since it was first served
			return fmt.Errorf("tell the size of volume %s: %w", v.ID, err)
		}
		a.mu.Lock()
		a.served[v.ID] = servedAs(v)
		a.mu.Unlock()
		return nil
	}
}

func withdrawVolume(id string) runFunc {
	return func(ctx context.Context, a *Agent, _ func(string)) error {
		if a.cfg.Targets == nil { // the host has only local disks
			return nil
		}
		if err := a.cfg.Targets.Withdraw(ctx, id); err != nil {
			return fmt.Errorf("stop serving volume %s: %w", id, err)
		}
		a.mu.Lock()
		delete(a.served, id)
		a.mu.Unlock()
		return nil
	}
}

// removeVolume is the only step that destroys a volume. It asks again what is kept, because the state may have been
// restored while the step waited for its turn.
func removeVolume(id string) runFunc {
	return func(ctx context.Context, a *Agent, p func(string)) error {
		a.mu.Lock()
		held := a.kept.holds(a.assign, id)
		a.mu.Unlock()
		if held {
			return errLater
		}
		if err := withdrawVolume(id)(ctx, a, p); err != nil {
			return err
		}
		if err := a.cfg.Volumes.Remove(ctx, id); err != nil {
			return fmt.Errorf("remove volume %s: %w", id, err)
		}
		return nil
	}
}

func buildImage(w model.ImageWork) runFunc {
	return func(ctx context.Context, a *Agent, progress func(string)) error {
		r, err := a.resolve(ctx, w.Rolls, w.Packages, w.Appliance)
		if err != nil {
			return fmt.Errorf("resolve rolls of image %s: %w", w.Recipe, err)
		}
		r.Edition = w.Edition
		if r.System, err = rolls.ParseSystem(w.OS); err != nil {
			return fmt.Errorf("build image %s: %w", w.Recipe, err)
		}
		if got := r.Digest(); got != w.Recipe {
			return fmt.Errorf("build image %s: this host's rolls make %s: its version of vcnd differs from the leader's", w.Recipe, got)
		}
		if _, err := a.cfg.Images.Build(ctx, hostops.BuildSpec{Recipe: r, Unless: hostops.Edition(w.Unless), Ahead: w.Ahead}, progress); err != nil {
			return fmt.Errorf("build image %s: %w", w.Recipe, err)
		}
		return nil
	}
}

func removeImage(digest string) runFunc {
	return func(ctx context.Context, a *Agent, _ func(string)) error {
		if err := a.cfg.Images.Remove(ctx, digest); err != nil {
			return fmt.Errorf("remove image %s: %w", digest, err)
		}
		return nil
	}
}

// fetchImage tries the sources in order. It is no failure if some are busy: the step is repeated.
func fetchImage(w model.ImageWork) runFunc {
	return func(ctx context.Context, a *Agent, progress func(string)) error {
		var errs []error
		busy := false
		for _, host := range w.Sources {
			if host == a.cfg.HostID {
				continue
			}
			err := fetchFrom(ctx, a, host, w)
			if err == nil {
				return nil
			}
			if errors.Is(err, hostops.ErrBusy) {
				busy = true
				continue
			}
			errs = append(errs, err)
			progress("fetching; one source failed")
		}
		if busy {
			return errLater
		}
		return fmt.Errorf("fetch image %s: %w", w.Digest, errors.Join(errs...))
	}
}

func fetchFrom(ctx context.Context, a *Agent, host string, w model.ImageWork) error {
	body, err := a.cfg.Source.Image(ctx, host, w.Digest, w.BootOnly)
	if err != nil {
		return fmt.Errorf("open image at host %s: %w", host, err)
	}
	defer body.Close()
	im, err := a.cfg.Images.Import(ctx, body)
	if err != nil {
		return fmt.Errorf("read image from host %s: %w", host, err)
	}
	if im.Digest != w.Digest {
		return fmt.Errorf("host %s sent image %s", host, im.Digest)
	}
	a.log.Info("image fetched", "digest", im.Digest, "whole", !w.BootOnly, "from", host)
	return nil
}

// nodeFiles are where a node's seed and console log are.
func (a *Agent) nodeFiles(reservation, node string) (dir, console string) {
	dir = filepath.Join(a.nodesDir(), reservation, node)
	return dir, filepath.Join(dir, consoleName)
}

// makeNodeDir makes the directories of a node and of its reservation. QEMU, which is not root, passes through
// both to the seed.
func (a *Agent) makeNodeDir(dir string) error {
	for _, d := range []string{filepath.Dir(dir), dir} {
		if err := a.cfg.Files.Mkdir(d); err != nil {
			return fmt.Errorf("make node directory: %w", err)
		}
	}
	return nil
}

func startNode(n model.NodeWork, c model.ClusterWork, s seen) runFunc {
	return func(ctx context.Context, a *Agent, progress func(string)) error {
		spec, err := a.prepareNode(ctx, n, c, s, progress)
		if err != nil {
			return err
		}
		if err := a.checkStoredAddress(ctx, n, c); err != nil {
			return err
		}
		if spec.Shares, err = a.serveShares(ctx, n, c, s); err != nil {
			return err
		}
		if err := a.cfg.Domains.Ensure(ctx, spec); err != nil {
			return fmt.Errorf("start node %s: %w", n.Node, err)
		}
		return nil
	}
}

// prepareNode makes the files of a node, attaches its disks, and describes its machine.
func (a *Agent) prepareNode(ctx context.Context, n model.NodeWork, c model.ClusterWork, s seen, progress func(string)) (spec hostops.DomainSpec, err error) {
	image := s.images[n.ImageDigest]
	dir, console := a.nodeFiles(n.Reservation, n.Node)
	if err := a.makeNodeDir(dir); err != nil {
		return spec, err
	}
	var seedPath, readyPort string
	if n.Imported {
		readyPort = nocloud.ReadyPort
		seedPath, err = a.keepCloudSeed(dir, n, c, s)
	} else {
		seedPath, err = a.keepSeed(ctx, dir, n, c, s)
	}
	if err != nil {
		return spec, err
	}
	spec = hostops.DomainSpec{
		Reservation: n.Reservation, Node: n.Node, Generation: n.Generation,
		CPUs: n.CPUs, MemoryBytes: n.MemoryBytes,
		Kernel: image.Kernel, Initrd: image.Initrd, Cmdline: kernelCmdline(n, image),
		SeedPath: seedPath, ConsolePath: console, HotPlug: n.Frontend && !n.Imported, ReadyPort: readyPort, UEFI: n.UEFI,
		NICs:    []hostops.NIC{{MAC: n.PrivateMAC, Bridge: hostops.BridgeName(n.VLAN), MTU: a.cfg.GuestMTU}},
		Devices: s.stock.functionsOf(n), Dedicated: hostops.Topology(c.Topologies[n.Node]), Limits: diskLimits(n),
	}
	if n.PublicMAC != "" {
		bridge := a.publicBridge(c)
		if bridge == "" {
			return spec, fmt.Errorf("start node %s: it needs the public network and this host has no public bridge configured", n.Node)
		}
		spec.NICs = append(spec.NICs, hostops.NIC{MAC: n.PublicMAC, Bridge: bridge})
	}
	if spec.Disk, spec.Data, err = a.nodeDisks(ctx, n, s); err != nil {
		return spec, err
	}
	if err := a.netboot(ctx, dir, n, c, &spec); err != nil {
		return spec, fmt.Errorf("prepare node %s for installing over the network: %w", n.Node, err)
	}
	if a.cfg.Initiators != nil {
		if err := a.listDisks(n, s); err != nil {
			return spec, err
		}
		if err := a.attachDisks(ctx, s, &spec, progress); err != nil {
			return spec, fmt.Errorf("attach disk of node %s: %w", n.Node, err)
		}
	}
	return spec, a.keepRestarts(dir, n, s)
}

func stopNode(n model.NodeWork) runFunc {
	return func(ctx context.Context, a *Agent, p func(string)) error {
		if err := powerOff(n, stopGrace, stopTimeMax)(ctx, a, p); err != nil {
			return err
		}
		return removeNode(n.Reservation, n.Node)(ctx, a, p)
	}
}

func removeNode(reservation, node string) runFunc {
	return func(ctx context.Context, a *Agent, _ func(string)) error {
		dir, _ := a.nodeFiles(reservation, node)
		if err := a.removeDomain(ctx, reservation, node, dir); err != nil {
			return fmt.Errorf("remove node %s: %w", node, err)
		}
		if a.cfg.Shares != nil {
			if err := a.cfg.Shares.Withdraw(ctx, reservation, node); err != nil {
				return fmt.Errorf("end shares of node %s: %w", node, err)
			}
		}
		if err := a.cfg.Files.RemoveAll(dir); err != nil {
			return fmt.Errorf("remove files of node %s: %w", node, err)
		}
		// The reservation's own directory goes with its last node.
		_ = a.cfg.Files.Remove(filepath.Dir(dir))
		return nil
	}
}
