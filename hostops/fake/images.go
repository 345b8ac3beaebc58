package fake

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"

	"vcn/hostops"
	"vcn/hostops/bootdisk"
	"vcn/rolls"
)

// image is an image in the fake store; without root, only its boot files are
// here.
type image struct {
	Recipe   string
	Manifest rolls.Manifest
	Root     bool
	// DiskBytes is the size of an imported one.
	DiskBytes int64
}

type images struct{ h *Host }

// SetMirror sets the versions of the packages, by name, that all images get from now on.
func (h *Host) SetMirror(versions map[string]string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.mirror = maps.Clone(versions)
}

func imageDigest(recipe string, packages map[string]string) string {
	text := "fake image of " + recipe
	for _, name := range slices.Sorted(maps.Keys(packages)) {
		text += " " + name + "=" + packages[name]
	}
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])
}

func (f images) Build(ctx context.Context, s hostops.BuildSpec, progress func(string)) (hostops.Image, error) {
	recipe := s.Recipe.Digest()
	if err := f.h.enter(ctx, "Images", "Build", recipe); err != nil {
		return hostops.Image{}, err
	}
	if len(f.h.building) > 0 && progress != nil {
		progress(hostops.BuildWaits)
	}
	select {
	case f.h.building <- struct{}{}:
		defer func() { <-f.h.building }()
	case <-ctx.Done():
		return hostops.Image{}, fmt.Errorf("build image: %w", ctx.Err())
	}
	f.h.mu.Lock()
	packages := map[string]string{}
	maps.Copy(packages, f.h.mirror)
	digest := imageDigest(recipe, packages)
	have := f.h.images[digest]
	f.h.mu.Unlock()
	if have != nil && have.Root {
		return f.h.seenImage(digest, have), nil
	}
	if imageDigest(s.Unless.Recipe, packages) == s.Unless.Digest {
		return hostops.Image{}, fmt.Errorf("build image: %w", hostops.ErrUnchanged)
	}
	for _, step := range []string{"base tree", "packages", "file system"} {
		if progress != nil {
			progress(step)
		}
		if ctx.Err() != nil {
			return hostops.Image{}, fmt.Errorf("build image: %s: %w", step, ctx.Err())
		}
	}
	var names []string
	for _, r := range s.Recipe.Rolls {
		names = append(names, r.Name+"@"+r.Version)
	}
	made := &image{Recipe: recipe, Root: true, Manifest: rolls.Manifest{
		Recipe: recipe, Digest: digest, Appliance: s.Recipe.Appliance, Edition: s.Recipe.Edition, System: s.Recipe.System, Rolls: names,
		Packages: packages, Users: map[string]rolls.ID{"root": {}}, Groups: map[string]int{"root": 0},
		Kernel: "fake",
	}}
	f.h.mu.Lock()
	defer f.h.mu.Unlock()
	f.h.images[digest] = made
	return f.h.seenImage(digest, made), nil
}

// TakeDisk knows only raw disks.
func (f images) TakeDisk(ctx context.Context, s hostops.DiskSpec) (hostops.Image, error) {
	if err := f.h.enter(ctx, "Images", "TakeDisk", s.ID); err != nil {
		return hostops.Image{}, err
	}
	most := min(s.FileBytesMax, s.DiskBytesMax, s.DataBytesMax)
	disk, err := io.ReadAll(io.LimitReader(s.Content, most+1))
	switch {
	case err != nil:
		return hostops.Image{}, fmt.Errorf("take disk: %w", err)
	case int64(len(disk)) > most:
		return hostops.Image{}, &hostops.DiskError{Why: "the file is too large", Next: "make it smaller"}
	}
	loaders, err := bootdisk.Inspect(bytes.NewReader(disk), int64(len(disk)))
	if err != nil {
		return hostops.Image{}, err
	}
	digest := imageDigest(s.ID, nil)
	made := &image{Recipe: s.ID, Root: true, DiskBytes: int64(len(disk)), Manifest: rolls.Manifest{Recipe: s.ID, Digest: digest, Imported: true}}
	f.h.mu.Lock()
	defer f.h.mu.Unlock()
	f.h.images[digest] = made
	im := f.h.seenImage(digest, made)
	im.Loaders = loaders
	return im, nil
}

func (h *Host) seenImage(digest string, i *image) hostops.Image {
	dir := "/fake/" + h.cfg.Name + "/images/" + digest
	out := hostops.Image{
		Recipe: i.Recipe, Digest: digest, Appliance: i.Manifest.Appliance, Dir: dir,
		Kernel: dir + "/vmlinuz", Initrd: dir + "/initrd", Manifest: i.Manifest,
	}
	if i.Root {
		out.Root, out.SizeBytes = dir+"/root.raw", h.cfg.ImageBytes
	}
	if i.Manifest.Imported {
		out.Kernel, out.Initrd, out.SizeBytes, out.DiskBytes = "", "", i.DiskBytes, i.DiskBytes
	}
	return out
}

func (f images) Get(ctx context.Context, digest string) (hostops.Image, error) {
	if err := f.h.enter(ctx, "Images", "Get", digest); err != nil {
		return hostops.Image{}, err
	}
	f.h.mu.Lock()
	defer f.h.mu.Unlock()
	i := f.h.images[digest]
	if i == nil {
		return hostops.Image{}, fmt.Errorf("get image %s: %w", digest, hostops.ErrNotFound)
	}
	return f.h.seenImage(digest, i), nil
}

// Manifest returns that of an image which the host has. Unlike Get it meets no fault and no delay.
func (h *Host) Manifest(digest string) (rolls.Manifest, bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if i := h.images[digest]; i != nil {
		return i.Manifest, true
	}
	return rolls.Manifest{}, false
}

func (f images) List(ctx context.Context) ([]hostops.Image, error) {
	if err := f.h.enter(ctx, "Images", "List", ""); err != nil {
		return nil, err
	}
	f.h.mu.Lock()
	defer f.h.mu.Unlock()
	var out []hostops.Image
	for _, digest := range slices.Sorted(maps.Keys(f.h.images)) {
		out = append(out, f.h.seenImage(digest, f.h.images[digest]))
	}
	return out, nil
}

func (f images) Export(ctx context.Context, digest string, bootOnly bool, w io.Writer) error {
	if err := f.h.enter(ctx, "Images", "Export", digest); err != nil {
		return err
	}
	f.h.mu.Lock()
	i := f.h.images[digest]
	f.h.mu.Unlock()
	if i == nil {
		return fmt.Errorf("export image %s: %w", digest, hostops.ErrNotFound)
	}
	if !bootOnly && !i.Root {
		return fmt.Errorf("export image %s: only its boot files are here: %w", digest, hostops.ErrNotFound)
	}
	out := *i
	out.Root = !bootOnly || i.Manifest.Imported
	if err := json.NewEncoder(w).Encode(out); err != nil {
		return fmt.Errorf("export image %s: %w", digest, err)
	}
	return nil
}

func (f images) Import(ctx context.Context, r io.Reader) (hostops.Image, error) {
	if err := f.h.enter(ctx, "Images", "Import", ""); err != nil {
		return hostops.Image{}, err
	}
	var in image
	if err := json.NewDecoder(r).Decode(&in); err != nil {
		return hostops.Image{}, fmt.Errorf("import image: %w", err)
	}
	digest := in.Manifest.Digest
	if digest != imageDigest(in.Recipe, in.Manifest.Packages) {
		return hostops.Image{}, fmt.Errorf("import image: %q does not match its content", digest)
	}
	f.h.mu.Lock()
	defer f.h.mu.Unlock()
	have := f.h.images[digest]
	if have == nil {
		have = &in
		f.h.images[digest] = have
	} else if in.Root && !have.Root {
		f.h.images[digest] = &in
		have = &in
	}
	return f.h.seenImage(digest, have), nil
}

func (f images) Remove(ctx context.Context, digest string) error {
	if err := f.h.enter(ctx, "Images", "Remove", digest); err != nil {
		return err
	}
	f.h.mu.Lock()
	defer f.h.mu.Unlock()
	delete(f.h.images, digest)
	return nil
}
