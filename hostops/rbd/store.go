package rbd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"vcn/hostops"
	"vcn/hostops/extents"
	"vcn/internal/claims"
)

const (
	// IDNote names the pool among stores. Open makes it empty in a new pool. A pool of an earlier version has none.
	IDNote    = "id"
	ownerNote = "owner"
	// baseSnapshot is what the disks of nodes are cloned from.
	baseSnapshot = "base"
	// imagesMax is how many images of nodes stay for the next cluster.
	imagesMax = 32
)

// ErrPool says that the pool is not as vcn needs it.
var ErrPool = errors.New("the pool cannot be used")

// Store changes a pool. It is safe for concurrent use.
type Store struct {
	client Client
	leads  func(context.Context) error
	claims claims.Set

	mu   sync.Mutex
	pool settings
	// filled ends hasRoom when the pool is full.
	hasRoom context.Context
	filled  context.CancelFunc
	parts   []string            // half-made images that nobody works on
	hidden  map[string]int64    // sizes of removed images that clones still need, by ID
	images  map[string]image    // by name
	labels  map[string]string   // by the ID of the image
	users   map[string][]string // by volume

	baselines map[baseline]bool
}

var _ hostops.Volumes = (*Store)(nil)

// Open reads a pool, and marks it as its owner's. leads is asked before each
// change, and returns an error unless this is still the only Store of the pool.
func Open(ctx context.Context, c Client, owner string, leads func(context.Context) error) (*Store, error) {
	s := &Store{client: c, leads: leads, images: map[string]image{}, labels: map[string]string{}, users: map[string][]string{}, baselines: map[baseline]bool{}}
	s.hasRoom, s.filled = context.WithCancel(context.Background())
	if err := c.checkKeyType(ctx); err != nil {
		return nil, err
	}
	if _, err := s.readSettings(ctx); err != nil {
		return nil, err
	}
	if err := s.readImages(ctx); err != nil {
		return nil, err
	}
	if err := s.claim(ctx, owner); err != nil {
		return nil, err
	}
	if err := s.readLabels(ctx); err != nil {
		return nil, err
	}
	return s, s.readUsers(ctx)
}

// claim checks the mark of the pool, or sets it.
func (s *Store) claim(ctx context.Context, owner string) error {
	had, err := s.ReadNote(ctx, ownerNote)
	switch {
	case errors.Is(err, fs.ErrNotExist) && len(s.images) == 0:
		if err := s.WriteNote(ctx, IDNote, nil); err != nil {
			return err
		}
		return s.WriteNote(ctx, ownerNote, []byte(owner))
	case errors.Is(err, fs.ErrNotExist), err == nil && string(had) != owner:
		return fmt.Errorf("pool %s has the volumes of another installation (%s): %w", s.client.Pool, had, hostops.ErrForeign)
	}
	return err
}

// ReadNote returns a small file that is kept in the pool. The error is fs.ErrNotExist if there is none.
func (s *Store) ReadNote(ctx context.Context, name string) ([]byte, error) {
	var names, note bytes.Buffer
	// The notes have a namespace of their own. rados ends with the same status after any error, so it is asked first.
	if err := s.client.run(ctx, nil, &names, "rados", "ls", "--namespace", hostops.Mark); err != nil {
		return nil, err
	}
	if !slices.Contains(strings.Fields(names.String()), name) {
		return nil, fs.ErrNotExist
	}
	err := s.client.run(ctx, nil, &note, "rados", "get", name, "-", "--namespace", hostops.Mark)
	return note.Bytes(), err
}

// WriteNote replaces such a file.
func (s *Store) WriteNote(ctx context.Context, name string, note []byte) error {
	return s.needingRoom(ctx, func(ctx context.Context) error {
		return s.change(ctx, bytes.NewReader(note), "rados", "put", name, "-", "--namespace", hostops.Mark)
	})
}

func (s *Store) change(ctx context.Context, stdin io.Reader, program string, args ...string) error {
	if err := s.leads(ctx); err != nil {
		return err
	}
	if program == "rbd" { // a parent may be removed before its clones, and then goes with the last of them
		args = append(args, "--rbd-default-clone-format", "2", "--rbd-move-parent-to-trash-on-remove", "true", "--rbd-move-to-trash-on-remove", "false")
	}
	return s.client.run(ctx, stdin, nil, program, args...)
}

func (s *Store) rbd(ctx context.Context, args ...string) error {
	// A site's rbd_default_data_pool would put the data where neither the quota nor the disk's key holds.
	if slices.Contains([]string{"create", "clone", "import"}, args[0]) {
		args = append(args, "--data-pool", s.client.Pool)
	}
	return s.change(ctx, nil, "rbd", args...)
}

// List is hostops.Volumes.
func (s *Store) List(ctx context.Context) (out []hostops.Volume, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(s.images)) {
		if id, ok := strings.CutPrefix(name, volumePrefix); ok {
			out = append(out, s.volume(id, s.images[name]))
		}
	}
	return out, ctx.Err()
}

// volume describes an image. The caller holds s.mu.
func (s *Store) volume(id string, im image) hostops.Volume {
	return hostops.Volume{ID: id, Path: "rbd:" + s.client.Pool + "/" + volumePrefix + id, SizeBytes: im.Size, Label: s.labels[im.ID]}
}

// image is the answer of "rbd info".
type image struct {
	ID     string
	Size   int64
	Parent *struct{ ID, Image, Snapshot string }
}

// look asks Ceph for an image, and remembers the answer. A command that has failed may have done its work.
func (s *Store) look(ctx context.Context, name string) (im image, there bool, err error) {
	err = s.client.read(ctx, &im, "rbd", "info", name)
	s.mu.Lock()
	defer s.mu.Unlock()
	if errors.Is(err, hostops.ErrNotFound) {
		delete(s.images, name)
		return im, false, nil
	} else if err == nil {
		s.images[name] = im
	}
	return im, err == nil, err
}

func sizeArg(bytes int64) string { return "--size=" + strconv.FormatInt(bytes, 10) + "B" }

// Ensure is hostops.Volumes.
func (s *Store) Ensure(ctx context.Context, spec hostops.VolumeSpec) (hostops.Volume, error) {
	if err := spec.Validate(); err != nil {
		return hostops.Volume{}, fmt.Errorf("ensure volume: %w", err)
	}
	release, err := s.claims.Claim(ctx, spec.ID)
	if err != nil {
		return hostops.Volume{}, err
	}
	defer release()
	name := volumePrefix + spec.ID
	im, there, err := s.look(ctx, name)
	if err == nil && im.Size < spec.SizeBytes {
		if err = s.fits(ctx, spec); err == nil {
			err = s.needingRoom(ctx, func(ctx context.Context) error {
				if there {
					return s.rbd(ctx, "resize", name, sizeArg(spec.SizeBytes))
				}
				return s.create(ctx, spec)
			})
		}
		if err == nil {
			im, _, err = s.look(ctx, name)
		}
	}
	if err != nil {
		return hostops.Volume{}, fmt.Errorf("ensure volume %s: %w", spec.ID, err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.volume(spec.ID, im), nil
}

// Remove is hostops.Volumes.
func (s *Store) Remove(ctx context.Context, id string) error {
	if err := hostops.CheckVolumeID(id); err != nil {
		return fmt.Errorf("remove volume: %w", err)
	}
	release, err := s.claims.Claim(ctx, id)
	if err != nil {
		return err
	}
	defer release()
	return s.remove(ctx, volumePrefix+id)
}

func (s *Store) remove(ctx context.Context, name string) error {
	if err := s.dropBaselines(ctx, func(b baseline) bool { return b.image == name }); err != nil {
		return err
	}
	err := s.rbd(ctx, "snap", "purge", "--no-progress", name)
	if err == nil || errors.Is(err, hostops.ErrNotFound) { // a removal that was interrupted leaves a name without an image
		err = s.rbd(ctx, "rm", "--no-progress", name)
	}
	if err != nil && !errors.Is(err, hostops.ErrNotFound) {
		return err
	}
	s.mu.Lock()
	s.parts = slices.DeleteFunc(s.parts, func(part string) bool { return part == name })
	im := s.images[name]
	_, labelled := s.labels[im.ID]
	delete(s.images, name)
	s.mu.Unlock()
	if labelled {
		_ = s.setLabel(ctx, im, "") // one that stays does no harm
	}
	return nil
}

// Read is hostops.Volumes.
func (s *Store) Read(ctx context.Context, id string, w io.WriterAt) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	r, stream := io.Pipe()
	var wg sync.WaitGroup
	wg.Go(func() {
		// rbd asks for each object, also for those of a hole. It keeps the order, and holds 4 MiB for each request.
		// With --whole-object it would believe the object map, and a wrong hole is lost data.
		stream.CloseWithError(s.client.run(ctx, nil, stream, "rbd", "export-diff", "--no-progress", "--rbd-concurrent-management-ops", "16", volumePrefix+id, "-"))
	})
	defer wg.Wait()
	defer r.Close()
	return extents.Unpack(ctx, w, r)
}

// Flush is hostops.Volumes. Ceph answers a write when it is durable.
func (s *Store) Flush(ctx context.Context, id string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, there := s.images[volumePrefix+id]; !there {
		return fmt.Errorf("flush volume %s: %w", id, hostops.ErrNotFound)
	}
	return ctx.Err()
}

// SharesBlocks is hostops.Volumes.
func (s *Store) SharesBlocks() bool { return true }
