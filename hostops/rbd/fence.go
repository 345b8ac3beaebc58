package rbd

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"vcn/hostops"
)

const (
	// barSeconds is thirty years. An entry of the blocklist expires after an hour unless it names a time.
	barSeconds = "946728000"
	// evictSeconds is a month. The host of such a client lives, and ends it within seconds.
	evictSeconds = "2592000"
)

// Targets publishes the volumes of a Store.
type Targets struct{ *Store }

var (
	_ hostops.Targets = Targets{}
	_ hostops.Bars    = (*Store)(nil)
)

func (s *Store) readUsers(ctx context.Context) error {
	var all struct {
		Users []struct{ Entity, Key string } `json:"auth_dump"`
	}
	if err := s.client.read(ctx, &all, "ceph", "auth", "ls"); err != nil {
		return err
	}
	for _, u := range all.Users {
		user := strings.TrimPrefix(u.Entity, "client.")
		if volume, _, ok := s.parseUser(user); ok {
			if had := typeOfKey(u.Key); had != "" && had != s.client.keyType() { // a new key would shut out a guest that runs
				return fmt.Errorf("%w: ceph.keyType: %q: want %s while disks with such keys are in use: see docs/howto/ceph.md#key-types", ErrPool, s.client.keyType(), had)
			}
			s.users[volume] = append(s.users[volume], user)
		}
	}
	return nil
}

// parseUser is the inverse of Client.credentials.
func (s *Store) parseUser(user string) (volume string, generation uint64, ok bool) {
	rest, ok := strings.CutPrefix(user, s.client.userPrefix())
	parts := strings.Split(rest, "_")
	if !ok || len(parts) != 3 {
		return "", 0, false
	}
	generation, err := strconv.ParseUint(parts[1], 10, 64)
	return parts[0], generation, err == nil
}

// generation returns the oldest generation that has a key. That key is deleted last, so it counts until the fence stands.
func (s *Store) generation(users []string) (oldest uint64) {
	for i, user := range users {
		if _, g, _ := s.parseUser(user); i == 0 || g < oldest {
			oldest = g
		}
	}
	return oldest
}

// List is hostops.Targets.
func (t Targets) List(ctx context.Context) (out []hostops.ExportStatus, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, volume := range slices.Sorted(maps.Keys(t.users)) {
		out = append(out, hostops.ExportStatus{Volume: volume, IQN: hostops.TargetIQN(volume), Generation: t.generation(t.users[volume])})
	}
	return out, ctx.Err()
}

// Resize is hostops.Targets. Ceph has told its clients already.
func (t Targets) Resize(_ context.Context, volume string) error {
	if len(t.usersOf(volume)) == 0 {
		return fmt.Errorf("resize volume %s: %w", volume, hostops.ErrNotFound)
	}
	return nil
}

func (s *Store) usersOf(volume string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.users[volume])
}

func (s *Store) setUsers(volume string, users []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.users[volume] = slices.Clone(users); len(users) == 0 {
		delete(s.users, volume)
	}
}

// Withdraw is hostops.Targets.
func (t Targets) Withdraw(ctx context.Context, volume string) error {
	return t.Publish(ctx, hostops.Export{Volume: volume})
}

// Publish is hostops.Targets. It does not shut out the clients of a lost host: Bar does.
func (t Targets) Publish(ctx context.Context, e hostops.Export) error {
	if err := hostops.CheckVolumeID(e.Volume); err != nil {
		return fmt.Errorf("publish: %w", err)
	}
	release, err := t.claims.Claim(ctx, "export "+e.Volume)
	if err != nil {
		return err
	}
	defer release()
	had := t.usersOf(e.Volume)
	if len(e.Access) > 0 && e.Generation < t.generation(had) {
		return fmt.Errorf("publish volume %s, generation %d: %w", e.Volume, e.Generation, hostops.ErrStale)
	}
	var kept []string
	var stay []netip.Addr
	fresh := map[string][]byte{}
	for _, a := range e.Access {
		if user, key := t.client.credentials(e.Volume, e.GenerationOf(a), a.Secret); slices.Contains(had, user) {
			kept, stay = append(kept, user), append(stay, a.Addr.Unmap())
		} else {
			fresh[user] = key
		}
	}
	if old := slices.DeleteFunc(had, func(user string) bool { return slices.Contains(kept, user) }); len(old) > 0 {
		if err := t.revoke(ctx, e.Volume, old, stay); err != nil {
			return fmt.Errorf("take volume %s from its last user: %w", e.Volume, err)
		}
		t.setUsers(e.Volume, kept)
	}
	if len(fresh) == 0 {
		return nil
	}
	if err := t.grant(ctx, e.Volume, fresh); err != nil {
		return fmt.Errorf("publish volume %s: %w", e.Volume, err)
	}
	t.setUsers(e.Volume, slices.AppendSeq(kept, maps.Keys(fresh)))
	return nil
}

// revoke shuts out the users of a volume. Clients at the addresses that stay are other users'.
func (s *Store) revoke(ctx context.Context, volume string, users []string, stay []netip.Addr) error {
	for _, user := range users { // no new client can open the image then
		if err := s.change(ctx, nil, "ceph", "auth", "caps", "client."+user, "mon", "allow command version"); err != nil && !errors.Is(err, hostops.ErrNotFound) {
			return err
		}
	}
	if err := s.evict(ctx, volumePrefix+volume, stay); err != nil {
		return err
	}
	for _, user := range users {
		if err := s.change(ctx, nil, "ceph", "auth", "rm", "client."+user); err != nil && !errors.Is(err, hostops.ErrNotFound) {
			return err
		}
	}
	return nil
}

// evict puts the clients that watch or lock an image on the blocklist. The next writer breaks the lock of a client that is gone.
func (s *Store) evict(ctx context.Context, name string, stay []netip.Addr) error {
	type client struct{ Address string }
	var status struct{ Watchers []client }
	var lockers []client
	err := errors.Join(s.client.read(ctx, &status, "rbd", "status", name), s.client.read(ctx, &lockers, "rbd", "lock", "ls", name))
	if errors.Is(err, hostops.ErrNotFound) {
		return nil
	}
	for _, c := range slices.Compact(append(status.Watchers, lockers...)) {
		if err == nil && !slices.Contains(stay, clientAddr(c.Address)) {
			err = s.change(ctx, nil, "ceph", "osd", "blocklist", "add", c.Address, evictSeconds)
		}
	}
	return err
}

// grant makes keys that write one image, and read those that it is a clone of.
func (s *Store) grant(ctx context.Context, volume string, keys map[string][]byte) error {
	im, there, err := s.look(ctx, volumePrefix+volume)
	if err == nil && !there {
		err = hostops.ErrNotFound
	}
	var caps []string
	allow := func(rights string, prefixes ...string) {
		for _, p := range prefixes {
			caps = append(caps, fmt.Sprintf("allow %s pool=%s object_prefix %s", rights, s.client.Pool, p))
		}
	}
	allow("rx", "rbd_id."+volumePrefix+volume, "rbd_info", "rbd_directory", "rbd_trash", "rbd_mirroring")
	for rights := "rwx"; err == nil; rights = "rx" {
		if allow(rights, "rbd_header."+im.ID, "rbd_data."+im.ID+".", "rbd_object_map."+im.ID); im.Parent == nil {
			break
		}
		parent := im.Parent.ID
		im = image{}
		err = s.client.read(ctx, &im, "rbd", "info", "--image-id", parent)
	}
	if err != nil {
		return err
	}
	var keyring strings.Builder
	for user, key := range keys {
		fmt.Fprintf(&keyring, "[client.%s]\nkey = %s\ncaps mon = \"profile rbd\"\ncaps osd = \"%s\"\n", user, base64.StdEncoding.EncodeToString(key), strings.Join(caps, ", "))
	}
	return s.change(ctx, strings.NewReader(keyring.String()), "ceph", "auth", "import", "-i", "-")
}

// Bar is hostops.Bars.
func (s *Store) Bar(ctx context.Context, barred, admitted []netip.Addr) error {
	listed, err := s.client.barred(ctx)
	all := func(a netip.Addr) string { return netip.AddrPortFrom(a, 0).String() + "/0" }
	for _, a := range barred { // also one that is listed: that entry may expire
		if err == nil {
			err = s.change(ctx, nil, "ceph", "osd", "blocklist", "add", all(a), barSeconds)
		}
	}
	for _, a := range admitted {
		if err == nil && slices.Contains(listed, a) {
			err = s.change(ctx, nil, "ceph", "osd", "blocklist", "rm", all(a))
		}
	}
	return err
}
