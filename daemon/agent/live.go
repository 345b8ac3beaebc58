package agent

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/rolls"
	"vcn/rolls/guestapi"
)

// liveFile, among a node's files, says which configuration the node was last
// given: with its seed, or while it ran.
const liveFile = "live.json"

// savedMax bounds how many of the owner's files are named in a node's message.
const savedMax = 8

// liveState is the content of liveFile.
type liveState struct {
	// Cluster is the clusterSum of what it was made from. While that stands
	// nothing has to be rendered to know that nothing has changed.
	Cluster string `json:"cluster"`
	// Tar is the digest of the live part; empty if it is not known.
	Tar string `json:"tar,omitempty"`
	// Trying is the digest of one that was pushed and has not succeeded.
	Trying string `json:"trying,omitempty"`
	// Listed says that givenFile is true.
	Listed bool `json:"listed,omitempty"`
	// Saved are the copies of what the owner had edited and that was replaced.
	Saved []string `json:"saved,omitempty"`
	// Sizes is the sizesSum of what the guest was told of its data disks.
	Sizes string `json:"sizes,omitempty"`
	// Arrived says that the node has migrated here. Its next boot applies the seed of that day, whatever has changed since.
	Arrived bool `json:"arrived,omitempty"`
}

// message says what the node's owner should know of the last update.
func (l liveState) message() string {
	if len(l.Saved) == 0 {
		return ""
	}
	return "files its owner had edited were replaced when the cluster changed, and kept as " + strings.Join(l.Saved, ", ")
}

// clusterSum names all that a cluster's seeds are rendered from, empty if that
// cannot be read.
func clusterSum(c model.ClusterWork, site rolls.Site) string {
	data, err := clusterData(c, site)
	if err != nil {
		return ""
	}
	if c.Imported {
		data.Name, data.End = "", time.Time{} // its seeds have neither
	}
	data.Secrets = c.SecretsFor() // a node that moves here brings its key, which changes no other node
	return digest([]any{data, c.Rolls})
}

// readLive returns nil if the node's files say nothing of its configuration: it
// was started by a release that did not keep it.
func readLive(files Files, dir string) (*liveState, error) {
	b, err := files.Read(filepath.Join(dir, liveFile))
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read configuration of node: %w", err)
	}
	var l liveState
	if json.Unmarshal(b, &l) != nil {
		return &liveState{}, nil // damaged: pushing once more does no harm
	}
	return &l, nil
}

func writeLive(files Files, dir string, l liveState) error {
	b, err := json.Marshal(l)
	if err != nil {
		return fmt.Errorf("encode configuration of node: %w", err)
	}
	return files.Write(filepath.Join(dir, liveFile), b)
}

// diffLive adds to a ready node's action what brings its live files up to date.
// The node stays ready meanwhile. A frontend that stops next is left alone: an update may restart the
// scheduler, to which its workers are giving their jobs back.
func diffLive(in diffInput, n model.NodeWork, act *action) {
	want := in.sums[n.Reservation]
	if want == "" || n.StopsNext || !in.answers(n) {
		return
	}
	have := in.seen.lives[nodeKey(n.Reservation, n.Node)]
	switch {
	case have == nil:
		act.what, act.run = "note configuration", noteLive(n, want)
	case in.behind(n):
		if act.what, act.pool = "update configuration to "+want, guestSteps; have.Cluster == want {
			act.what = "update disks for " + want
		}
		act.run = updateNode(n, in.assign.Clusters[n.Reservation], in.seen, *have, want)
		act.object.Config, act.object.Message = api.ConfigUpdating, "updating its configuration"
	case have.message() != "":
		act.object.Message = strings.TrimPrefix(act.object.Message+"; "+have.message(), "; ")
	}
}

// behind reports whether a node lacks live files or disks of its assignment.
func (in diffInput) behind(n model.NodeWork) bool {
	have, want := in.seen.lives[nodeKey(n.Reservation, n.Node)], in.sums[n.Reservation]
	return have != nil && want != "" && (have.Cluster != want || have.Sizes != sizesSum(n, in.assign.Clusters[n.Reservation]) || disksDiffer(n, in.seen))
}

// diffBooting has a node that has migrated here get all live files again after it has booted by itself.
func diffBooting(in diffInput, n model.NodeWork, act *action) {
	if have := in.seen.lives[nodeKey(n.Reservation, n.Node)]; have != nil && have.Arrived && have.Tar != "" {
		act.what, act.run = "forget configuration", func(_ context.Context, a *Agent, _ func(string)) error {
			dir, _ := a.nodeFiles(n.Reservation, n.Node)
			return writeLive(a.cfg.Files, dir, liveState{Arrived: true})
		}
	}
}

// failedTries is how often an update fails before it is reported as failed: the second try follows at once.
const failedTries = 2

// describeUpdate adds to the object of a node that is being updated why the last try failed. The text stands
// while the next try runs, so that tries are no news. How an older change has ended is left out.
func describeUpdate(o *model.Object, act action, s *step) {
	if s.failed == "" || s.what != act.what {
		return
	}
	if o.Message = s.failed; !s.unanswered && s.tries >= failedTries {
		o.Config = api.ConfigFailed
	}
}

// noteLive takes a node of an older release as up to date: nothing in it could
// take an update.
func noteLive(n model.NodeWork, sum string) runFunc {
	return func(_ context.Context, a *Agent, _ func(string)) error {
		dir, _ := a.nodeFiles(n.Reservation, n.Node)
		return writeLive(a.cfg.Files, dir, liveState{Cluster: sum})
	}
}

// pushLive writes the live files of the present assignment into a running node.
func pushLive(n model.NodeWork, c model.ClusterWork, image hostops.Image, have liveState) runFunc {
	return func(ctx context.Context, a *Agent, _ func(string)) error {
		fail := func(err error) error { return fmt.Errorf("update failed: %w", err) }
		dir, _ := a.nodeFiles(n.Reservation, n.Node)
		made, err := a.render(ctx, n, c, image, false)
		if err != nil {
			return fail(err)
		}
		now := made.state
		now.Sizes, now.Arrived = have.Sizes, have.Arrived
		if now.Tar == have.Tar && have.Trying == "" {
			now.Saved, now.Listed = have.Saved, have.Listed // what has changed concerns no live file
			return writeLive(a.cfg.Files, dir, now)
		}
		if have.Trying == now.Tar {
			now.Saved = have.Saved
		}
		news, err := a.liveNews(dir, made, have)
		if err != nil {
			return fail(err)
		}
		// First, and without a cluster's sum: should the cluster return to what it was
		// before, that is pushed as well, whatever came of this one.
		tries := liveState{Tar: have.Tar, Trying: now.Tar, Listed: now.Listed, Saved: now.Saved, Sizes: now.Sizes, Arrived: now.Arrived}
		if err := writeLive(a.cfg.Files, dir, tries); err != nil {
			return fail(err)
		}
		out, err := a.inGuest(ctx, n, news, liveProgram, tarDigest(news))
		now.Saved = addSaved(now.Saved, out)
		if err != nil {
			tries.Saved = now.Saved
			return fail(errors.Join(err, writeLive(a.cfg.Files, dir, tries)))
		}
		for _, s := range now.Saved {
			a.log.Warn("replaced what the owner had edited", "object", nodeKey(n.Reservation, n.Node), "copy", s)
		}
		if err := writeGiven(a.cfg.Files, dir, made.files); err != nil {
			return fail(err)
		}
		return writeLive(a.cfg.Files, dir, now)
	}
}

// addSaved adds the copies that the output of liveProgram names. They are the guest's word.
func addSaved(have []string, out string) []string {
	for line := range strings.Lines(out) {
		saved, ok := guestapi.ParseSavedFile(line)
		if !ok {
			continue
		}
		if name := words(saved.Copy); len(have) < savedMax && !slices.Contains(have, name) {
			have = append(have, name)
		}
	}
	return have
}

func tarDigest(b []byte) string {
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:])
}
