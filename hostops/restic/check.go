package restic

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"vcn/hostops"
)

const (
	// groups is the finest division of the packs that restic offers. A pack's group is the first byte of its id.
	groups = 256
	// groupsMax is how many groups are read one by one. Damage in more of them has the whole repository read.
	groupsMax = 8
	// packsMax bounds the damaged packs that a check names.
	packsMax = idsPerCommand
	shortID  = 8
)

// restic 0.14 has no machine-readable result of a check. These match its words, and those of 0.18.
var (
	saysDamaged = regexp.MustCompile(`repository contains errors|LoadIndex returned errors`)
	damagedPack = regexp.MustCompile(`(?m)^(?:Pack ID does not match, want|pack) ([0-9a-f]{64})\b(.*)$`)
	damagedTree = regexp.MustCompile(`(?m)^error for tree ([0-9a-f]{8})`)
	foundIn     = regexp.MustCompile(`(?:in|belongs to) snapshot ([0-9a-f]{8})`)
	packsAbsent = regexp.MustCompile(`unable to find pack\(s\): \[([0-9a-f ]+)\]`)
	// saysUnreadable matches the failures of a dump that no later try cures.
	saysUnreadable = regexp.MustCompile(`ciphertext verification failed|not found in repository|returned invalid hash|wrong data returned|invalid data returned`)
)

// faults is what one or more runs of restic check have complained of.
type faults struct {
	cause        string // empty: nothing
	packs, trees []string
}

// Check is hostops.Backups. It takes no lock, because that of restic check would stop all backups for hours. So a
// prune beside it, or a short failure of the network, can look like damage. Only what a second look confirms counts.
func (r Repository) Check(ctx context.Context, s hostops.CheckSpec) (hostops.Damage, error) {
	var first, confirmed faults
	subset := ""
	if s.Parts > 0 {
		subset = fmt.Sprintf("%d/%d", s.Part, s.Parts)
	}
	if err := r.look(ctx, subset, &first); err != nil {
		return hostops.Damage{}, err
	}
	if first.cause == "" && len(s.Suspects) == 0 {
		return hostops.Damage{}, nil
	}
	for _, subset := range subsetsWith(slices.Concat(first.packs, s.Suspects)) {
		if err := r.look(ctx, subset, &confirmed); err != nil {
			return hostops.Damage{}, err
		}
	}
	if confirmed.cause == "" {
		return hostops.Damage{}, nil
	}
	return r.describe(ctx, confirmed)
}

// subsetsWith returns the values of --read-data-subset that cover some packs. It returns "" for none.
func subsetsWith(packs []string) (subsets []string) {
	for _, id := range packs {
		if group, err := strconv.ParseUint(id[:min(len(id), 2)], 16, 8); err == nil {
			subsets = append(subsets, fmt.Sprintf("%d/%d", group+1, groups))
		}
	}
	switch subsets = sortedSet(subsets); {
	case len(subsets) == 0:
		return []string{""}
	case len(subsets) > groupsMax:
		return []string{"1/1"}
	}
	return subsets
}

// look checks the structure of the repository and reads a subset of its packs. It adds the faults to found.
func (r Repository) look(ctx context.Context, subset string, found *faults) error {
	args := []string{"check", "--no-lock", "--quiet"}
	if subset != "" {
		args = append(args, "--read-data-subset", subset)
	}
	_, err := r.run(ctx, args...)
	failed, ok := errors.AsType[*failure](err)
	if !ok || errors.Is(err, errUnreachable) || !saysDamaged.MatchString(failed.stderr) {
		return err
	}
	if err := r.probe(ctx); err != nil { // a repository that has just gone away lacks all packs
		return fmt.Errorf("%w: %w", errUnreachable, err)
	}
	for _, m := range damagedPack.FindAllStringSubmatch(failed.stderr, -1) {
		if harmless := strings.Contains(m[2], "not referenced in any index") || strings.Contains(m[2], "contained in several indexes"); !harmless {
			found.packs = append(found.packs, m[1])
		}
	}
	for _, m := range damagedTree.FindAllStringSubmatch(failed.stderr, -1) {
		found.trees = append(found.trees, m[1])
	}
	found.cause = cmp.Or(found.cause, failed.said)
	return nil
}

// describe finds the backups that need what is damaged.
func (r Repository) describe(ctx context.Context, f faults) (hostops.Damage, error) {
	packs := sortedSet(f.packs)
	out := hostops.Damage{Cause: f.cause, Packs: packs[:min(len(packs), packsMax)]}
	users, findErr := r.usersOf(ctx, out.Packs)
	trees := sortedSet(f.trees)
	if len(trees) > 0 { // this finds the directories below a snapshot's root
		owners, err := r.find(ctx, append([]string{"--tree", "--"}, trees[:min(len(trees), idsPerCommand)]...))
		users, findErr = append(users, owners...), errors.Join(findErr, err)
	}
	all, listErr := r.snapshots(ctx)
	if err := ctx.Err(); err != nil {
		return out, err
	}
	// restic cannot search a pack whose header is damaged. The damage is certain all the same.
	out.Partial = findErr != nil || listErr != nil || len(packs) > packsMax || len(trees) > idsPerCommand || len(packs)+len(trees) == 0
	for _, s := range all {
		if !slices.Contains(users, s.ID[:shortID]) && !slices.ContainsFunc(f.trees, func(id string) bool { return strings.HasPrefix(s.Tree, id) }) {
			continue
		}
		out.Backups = append(out.Backups, s.ID[:shortID])
		if tags := s.tagValues(); slices.Contains(s.Tags, tagOurs) {
			out.Volumes = append(out.Volumes, tags["project"]+"/"+tags["volume"])
		}
		out.States = out.States || slices.Contains(s.Tags, tagState)
	}
	out.Volumes = sortedSet(out.Volumes)
	return out, nil
}

// Needs is hostops.Backups.
func (r Repository) Needs(ctx context.Context, id string, packs []string) (bool, error) {
	users, err := r.usersOf(ctx, packs, "--snapshot", id)
	return len(users) > 0, err
}

// usersOf returns the short ids of the snapshots that have data in some packs.
func (r Repository) usersOf(ctx context.Context, packs []string, filter ...string) ([]string, error) {
	if len(packs) == 0 {
		return nil, nil
	}
	users, err := r.find(ctx, slices.Concat(filter, []string{"--pack", "--"}, packs))
	if failed, ok := errors.AsType[*failure](err); ok {
		if m := packsAbsent.FindStringSubmatch(failed.stderr); m != nil { // a repair has removed these
			left := slices.DeleteFunc(slices.Clone(packs), func(id string) bool { return strings.Contains(m[1], id) })
			if len(left) < len(packs) {
				return r.usersOf(ctx, left, filter...)
			}
		}
	}
	return users, err
}

// find returns the snapshots that restic find names. It prints each use of a piece, which may be millions.
func (r Repository) find(ctx context.Context, args []string) (ids []string, err error) {
	cmd, err := r.command(ctx, append([]string{"find", "--no-lock"}, args...)...)
	if err != nil {
		return nil, err
	}
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = start(cmd)
	}
	if err != nil {
		return nil, err
	}
	for lines := bufio.NewReader(out); err == nil; {
		var line []byte
		if line, err = lines.ReadBytes('\n'); !bytes.Contains(line, []byte("snapshot")) {
			continue
		}
		if m := foundIn.FindSubmatch(line); m != nil && !slices.Contains(ids, string(m[1])) {
			ids = append(ids, string(m[1]))
		}
	}
	return ids, explain(cmd, cmd.Wait())
}

func sortedSet(items []string) []string { return slices.Compact(slices.Sorted(slices.Values(items))) }
