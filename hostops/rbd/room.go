package rbd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"vcn/hostops"
)

const (
	// One part in reserveParts of the quota is never offered. It has room for images of nodes and hidden parents.
	// Beside these, one part in spareParts stays.
	reserveParts = 20
	spareParts   = 50

	erasureCoded = 3   // a type of pool
	usualGroups  = 128 // the placement groups that the manual gives a pool
)

var errFull = fmt.Errorf("the pool of Ceph is full: %w", hostops.ErrNoSpace)

// Room is the state of a pool.
type Room struct {
	Copies int
	// OfferBytes is what volumes may take of the quota, each at its full size.
	OfferBytes int64
	// TotalBytes and FreeBytes are bounded by the quota and by the OSDs. Without a manager, Ceph has not Measured them.
	TotalBytes, FreeBytes int64
	Measured              bool
	Warning               string
}

// settings is a pool in the answer of "ceph osd pool ls detail".
type settings struct {
	Name       string `json:"pool_name"`
	Created    string `json:"create_time"`
	Flags      string `json:"flags_names"`
	Type, Size int
	Quota      int64 `json:"quota_max_bytes"`
	Groups     int   `json:"pg_num_target"`
}

func (p settings) full() bool { return slices.Contains(strings.Split(p.Flags, ","), "full") }

// readSettings asks for the pool, and ends the writes that wait for a full one.
func (s *Store) readSettings(ctx context.Context) (settings, error) {
	var pools []settings
	if err := s.client.read(ctx, &pools, "ceph", "osd", "pool", "ls", "detail"); err != nil {
		return settings{}, err
	}
	i := slices.IndexFunc(pools, func(p settings) bool { return p.Name == s.client.Pool && p.Quota > 0 })
	if i < 0 {
		return settings{}, fmt.Errorf("%w: want a pool %s with a quota, which vcn books: ceph osd pool set-quota %[2]s max_bytes 10T", ErrPool, s.client.Pool)
	}
	if pools[i].Type == erasureCoded {
		return settings{}, fmt.Errorf("%w: ceph.pool: %q: want a replicated pool, and this one is erasure coded", ErrPool, s.client.Pool)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.pool.Created != "" && s.pool.Created != pools[i].Created {
		return settings{}, fmt.Errorf("%w: %s was made anew", ErrPool, s.client.Pool)
	}
	if s.pool = pools[i]; s.pool.full() {
		s.filled()
	} else if s.hasRoom.Err() != nil {
		s.hasRoom, s.filled = context.WithCancel(context.Background())
	}
	return s.pool, nil
}

// needingRoom runs a write, and ends it when the pool is seen to be full. Ceph would let it wait for ever.
func (s *Store) needingRoom(ctx context.Context, write func(context.Context) error) error {
	s.mu.Lock()
	hasRoom := s.hasRoom
	s.mu.Unlock()
	if hasRoom.Err() != nil {
		return errFull
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(hasRoom, cancel)()
	err := write(ctx)
	if err != nil && hasRoom.Err() != nil {
		return errFull
	}
	return err
}

// Measure asks only the monitors, which answer whatever the OSDs do. A Store learns from it that its pool is full.
func (s *Store) Measure(ctx context.Context) (Room, error) {
	p, err := s.readSettings(ctx)
	if err != nil {
		return Room{}, err
	}
	reserve := max(p.Quota/reserveParts, p.Quota/spareParts+s.unbookedBytes())
	r := Room{Copies: p.Size, OfferBytes: max(p.Quota-reserve, 0) &^ (1<<20 - 1), TotalBytes: p.Quota, FreeBytes: p.Quota}
	if p.full() {
		r.FreeBytes, r.Measured = 0, true
	} else if err := s.readUse(ctx, &r); err != nil {
		return Room{}, err
	}
	if r.Warning, err = s.warning(ctx); r.Warning == "" && err == nil {
		r.Warning, err = s.groupsWarning(ctx, p)
	}
	return r, err
}

// groupsWarning says that a pool has too few placement groups to use all OSDs. Debian 13's Ceph gives a pool only one
// by default, and its autoscaler does not run.
func (s *Store) groupsWarning(ctx context.Context, p settings) (string, error) {
	if p.Groups >= usualGroups {
		return "", nil
	}
	var stat struct {
		OSDs int `json:"num_osds"`
	}
	if err := s.client.read(ctx, &stat, "ceph", "osd", "stat"); err != nil || p.Groups >= stat.OSDs {
		return "", err
	}
	return fmt.Sprintf("the pool has fewer placement groups (%d) than Ceph has OSDs (%d), so some OSDs stay idle and the pool fills early: ceph osd pool set %s pg_num %d",
		p.Groups, stat.OSDs, p.Name, usualGroups), nil
}

// unbookedBytes returns the size of the images that are no volumes.
func (s *Store) unbookedBytes() (sum int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, im := range s.images {
		if strings.HasPrefix(name, imagePrefix) {
			sum += im.Size
		}
	}
	for _, size := range s.hidden {
		sum += size
	}
	return sum
}

func (s *Store) readUse(ctx context.Context, r *Room) error {
	type pool struct {
		Name  string
		Stats struct {
			Available int64 `json:"max_avail"`
		}
	}
	var df struct{ Pools []pool }
	err := s.client.read(ctx, &df, "ceph", "df")
	i := slices.IndexFunc(df.Pools, func(p pool) bool { return p.Name == s.client.Pool })
	if err != nil || i < 0 {
		return err
	}
	// The quota also counts the holes in objects, which "ceph df" leaves out.
	var quota struct {
		Used int64 `json:"current_num_bytes"`
	}
	err = s.client.read(ctx, &quota, "ceph", "osd", "pool", "get-quota", s.client.Pool)
	r.TotalBytes = min(r.TotalBytes, quota.Used+df.Pools[i].Stats.Available)
	r.FreeBytes, r.Measured = max(r.TotalBytes-quota.Used, 0), true
	return err
}

// warning returns the worst of Ceph's health checks about copies. They are of all its pools.
func (s *Store) warning(ctx context.Context) (string, error) {
	var health struct {
		Checks map[string]struct{ Muted bool }
	}
	err := s.client.read(ctx, &health, "ceph", "health")
	for _, w := range [][2]string{
		{"PG_AVAILABILITY", "Ceph cannot reach some of its data, so disks may hang"},
		{"OSD_DOWN", "an OSD of Ceph is down, so disks may lack copies"},
		{"PG_DEGRADED", "Ceph lacks copies of some of its data"},
	} {
		if check, failed := health.Checks[w[0]]; failed && !check.Muted {
			return w[1], err
		}
	}
	return "", err
}

// Capacity is hostops.Volumes.
func (s *Store) Capacity(ctx context.Context) (total, free int64, err error) {
	r, err := s.Measure(ctx)
	return r.TotalBytes, r.FreeBytes, err
}
