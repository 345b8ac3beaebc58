package agent

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"vcn/fsm/model"
	"vcn/hostops"
)

// seen is everything of ours on the host, read at once.
type seen struct {
	domains  map[string]hostops.Domain // by nodeKey
	networks map[int]hostops.Network
	volumes  map[string]hostops.Volume
	exports  map[string]hostops.ExportStatus
	images   map[string]hostops.Image      // by digest
	recipes  map[string]string             // recipe to digest of a whole image
	files    map[string]bool               // by nodeKey: seed and console log are here
	attached map[string]hostops.Attachment // by IQN
	disks    map[string][]string           // by nodeKey: IQNs of the disks it was given
	lives    map[string]*liveState         // by nodeKey: configuration it was given; nil: not known
	drains   map[string]string             // by nodeKey: drainListed, drainNone or not known
	notices  map[string]string             // by nodeKey: digest of those shown, noticesNone or not known
	restarts map[string]string             // by nodeKey: model.NodeWork.Restarts when it was last started
	arrivals map[string]string             // by nodeKey: arrivalFile
	waits    map[string]string             // by nodeKey: what a node that boots waits for, in its own words
	mirrors  map[string]*mirrorState       // by nodeKey: mirrorFile
	taps     map[hostops.LeasedNode][]brokenTap
	stock    stock
	shares   sharing
	// staleExports says that the target does not answer, and that exports are those of its last answer.
	staleExports bool
}

// readHost is observe, with the parts that depend on the assignment, and the store.
func (a *Agent) readHost(ctx context.Context, as model.Assignment) (seen, error) {
	s, err := observe(ctx, a.cfg, a.nodesDir())
	if err != nil {
		return s, err
	}
	if s.shares, err = readSharing(ctx, a.cfg.Shares, as); err != nil {
		return s, err
	}
	if s.taps, err = a.readTaps(ctx, as, s); err != nil {
		return s, err
	}
	return s, s.store(ctx, a.cfg) // last, so that all else is read if the target fails
}

// observe reads the host. Any part that cannot be read whole makes the round
// void: acting on a short list would remove what is merely unseen.
func observe(ctx context.Context, c Config, nodesDir string) (seen, error) {
	s := seen{
		domains: map[string]hostops.Domain{}, networks: map[int]hostops.Network{},
		volumes: map[string]hostops.Volume{}, exports: map[string]hostops.ExportStatus{},
		images: map[string]hostops.Image{}, recipes: map[string]string{}, files: map[string]bool{},
		attached: map[string]hostops.Attachment{}, disks: map[string][]string{},
		lives: map[string]*liveState{}, drains: map[string]string{}, notices: map[string]string{},
		restarts: map[string]string{}, waits: map[string]string{}, arrivals: map[string]string{}, mirrors: map[string]*mirrorState{},
	}
	domains, err := c.Domains.List(ctx)
	if err != nil {
		return s, err // it names the operation, and people read it in the doctor's findings
	}
	for _, d := range domains {
		key := nodeKey(d.Reservation, d.Node)
		s.domains[key] = d
		if d.State == hostops.DomainRunning && !d.Ready {
			s.waits[key] = waitsFor(filepath.Join(nodesDir, d.Reservation, d.Node, consoleName))
		}
	}
	dirs, err := nodeDirs(c.Files, nodesDir)
	if err != nil {
		return s, fmt.Errorf("list files of nodes: %w", err)
	}
	for _, d := range dirs {
		if err := s.nodeDir(c.Files, keyOfDir(d), d); err != nil {
			return s, err
		}
	}
	if err := s.stock.read(ctx, c, nodesDir); err != nil {
		return s, err
	}
	if c.Initiators != nil {
		attached, err := c.Initiators.List(ctx)
		if err != nil {
			return s, fmt.Errorf("list attached disks: %w", err)
		}
		for _, at := range attached {
			s.attached[at.IQN] = at
		}
	}
	networks, err := c.Networks.List(ctx)
	if err != nil {
		return s, fmt.Errorf("list networks: %w", err)
	}
	for _, n := range networks {
		s.networks[n.VLAN] = n
	}
	images, err := c.Images.List(ctx)
	if err != nil {
		return s, fmt.Errorf("list images: %w", err)
	}
	for _, im := range images {
		s.images[im.Digest] = im
		if im.Root != "" {
			s.recipes[im.Recipe] = im.Digest
		}
	}
	return s, nil
}

// store reads the host's volumes and exports.
func (s *seen) store(ctx context.Context, c Config) error {
	if c.Volumes == nil {
		return nil
	}
	volumes, err := c.Volumes.List(ctx)
	if err != nil {
		return fmt.Errorf("list volumes: %w", err)
	}
	for _, v := range volumes {
		s.volumes[v.ID] = v
	}
	if c.Targets == nil {
		return nil
	}
	exports, err := listExports(ctx, c)
	if err != nil {
		return fmt.Errorf("list exports: %w", err)
	}
	for _, e := range exports {
		s.exports[e.Volume] = e
	}
	return nil
}

// listExports returns errTarget if the host's iSCSI target fails. A shared store has none, and may be slow.
func listExports(ctx context.Context, c Config) ([]hostops.ExportStatus, error) {
	if c.Bars != nil {
		return c.Targets.List(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, targetAnswerMax)
	defer cancel()
	exports, err := c.Targets.List(ctx)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errTarget, err)
	}
	return exports, nil
}

// nodeDir reads what a node's files say of it.
func (s *seen) nodeDir(files Files, key, dir string) error {
	s.files[key] = true
	var err1, err2, err3, err4, err5, err6, err7 error
	s.disks[key], err1 = readDisks(files, dir)
	s.lives[key], err2 = readLive(files, dir)
	s.drains[key], err3 = readWord(files, dir, drainFile)
	s.notices[key], err4 = readWord(files, dir, noticesFile)
	s.restarts[key], err5 = readWord(files, dir, restartsFile)
	s.arrivals[key], err6 = readWord(files, dir, arrivalFile)
	s.mirrors[key], err7 = readMirror(files, dir)
	return errors.Join(err1, err2, err3, err4, err5, err6, err7)
}

// nodeKey names a node on a host.
func nodeKey(reservation, node string) string { return reservation + "/" + node }

// keyOfDir returns the nodeKey of the node whose files are in a directory.
func keyOfDir(dir string) string {
	return nodeKey(filepath.Base(filepath.Dir(dir)), filepath.Base(dir))
}
