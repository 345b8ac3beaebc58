package netboot

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"

	"github.com/klauspost/compress/zstd"

	"vcn/daemon/netboot/wire"
	"vcn/hostops/images"
	"vcn/internal/durable"
)

const (
	initrdName = "initrd"
	imageName  = "root.zst"
	aboutName  = "image.json" // written last: an image without it is none
)

// about is what the service must know of an image.
type about struct {
	Stamp     string `json:"stamp"`     // of the program in it
	SHA256    string `json:"sha256"`    // of the image as it travels
	Bytes     int64  `json:"bytes"`     // likewise
	DiskBytes int64  `json:"diskBytes"` // that it takes on a disk
}

// Image is what machines are installed from. There is one, and it has the program that runs here.
type Image struct {
	Dir       string // its own directory
	Stamp     string // tells this program from others
	Installer string // the program that becomes the machine's first process
	// Build makes the files of images.BuildHost in a new directory.
	Build func(ctx context.Context, dir string, progress func(string)) error
}

// Make returns once the image is there, and builds it if it is not.
func (i Image) Make(ctx context.Context, progress func(string)) error {
	_, err := i.make(ctx, progress)
	return err
}

func (i Image) make(ctx context.Context, progress func(string)) (a about, err error) {
	if a, err := i.about(); err == nil && a.Stamp == i.Stamp {
		return a, nil
	}
	tmp := i.Dir + ".new"
	if err := os.RemoveAll(tmp); err != nil {
		return a, err
	}
	defer os.RemoveAll(tmp) // nothing is there after the renaming
	if err := i.Build(ctx, tmp, progress); err != nil {
		return a, err
	}
	progress("compressing the image")
	if a, err = packRoot(ctx, tmp); err != nil {
		return a, fmt.Errorf("compress the image: %w", err)
	}
	a.Stamp = i.Stamp
	if err := i.packInitrd(tmp); err != nil {
		return a, fmt.Errorf("pack the installer: %w", err)
	}
	if err := durable.WriteJSON(filepath.Join(tmp, aboutName), a); err != nil {
		return a, err
	}
	if err := os.RemoveAll(i.Dir); err != nil {
		return a, err
	}
	return a, os.Rename(tmp, i.Dir)
}

func (i Image) about() (a about, err error) {
	b, err := os.ReadFile(filepath.Join(i.Dir, aboutName))
	if err != nil {
		return a, err
	}
	return a, json.Unmarshal(b, &a)
}

// packRoot replaces the file system by the form in which it travels.
func packRoot(ctx context.Context, dir string) (a about, err error) {
	in, err := os.Open(filepath.Join(dir, images.HostRoot))
	if err != nil {
		return a, err
	}
	defer in.Close()
	fi, err := in.Stat()
	if err != nil {
		return a, err
	}
	out, err := os.Create(filepath.Join(dir, imageName))
	if err != nil {
		return a, err
	}
	defer func() { err = errors.Join(err, out.Close()) }()
	sum := sha256.New()
	z, err := zstd.NewWriter(io.MultiWriter(out, sum), zstd.WithEncoderLevel(zstd.SpeedDefault))
	if err != nil {
		return a, err
	}
	defer z.Close()
	if err := images.EachChunk(ctx, in, fi.Size(), func(off int64, b []byte) error { return wire.WriteChunk(z, off, b) }); err != nil {
		return a, err
	}
	if err := errors.Join(wire.WriteChunk(z, fi.Size(), nil), z.Close(), out.Sync()); err != nil {
		return a, err
	}
	size, err := out.Seek(0, io.SeekCurrent)
	if err != nil {
		return a, err
	}
	return about{SHA256: hex.EncodeToString(sum.Sum(nil)), Bytes: size, DiskBytes: fi.Size()}, os.Remove(in.Name())
}

// packInitrd puts the installer beside its drivers. The kernel reads several archives in a row as one.
func (i Image) packInitrd(dir string) error {
	program, err := os.ReadFile(i.Installer)
	if err != nil {
		return err
	}
	drivers := filepath.Join(dir, images.HostDrivers)
	all, err := os.ReadFile(drivers)
	if err != nil {
		return err
	}
	buf := bytes.NewBuffer(all)
	z, err := zstd.NewWriter(buf, zstd.WithEncoderLevel(zstd.SpeedBetterCompression))
	if err != nil {
		return err
	}
	if err := errors.Join(images.WriteInitrd(z, []images.InitrdFile{{Name: "init", Mode: 0o755, Data: program}}), z.Close()); err != nil {
		return err
	}
	return errors.Join(os.WriteFile(filepath.Join(dir, initrdName), buf.Bytes(), 0o600), os.Remove(drivers))
}

// imageState is the image as the service has it now.
type imageState struct {
	Image

	mu    sync.Mutex
	now   about // empty while there is none
	busy  bool
	step  string // of the building, or why there is no image
	ended error
}

// ready returns the image, if it is there.
func (s *imageState) ready() (about, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.now, s.now.SHA256 != ""
}

// says returns what people should know while there is no image.
func (s *imageState) says() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.now.SHA256 != "":
		return ""
	case s.ended != nil:
		return "the image of hosts cannot be built: " + s.ended.Error()
	}
	return "building the image of hosts: " + s.step
}

// want builds the image in the background unless it is there or being built.
func (s *imageState) want(ctx context.Context, wg *sync.WaitGroup) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.busy || s.now.SHA256 != "" {
		return
	}
	s.busy, s.ended, s.step = true, nil, "beginning"
	wg.Go(func() {
		a, err := s.make(ctx, func(step string) {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.step = step
		})
		s.mu.Lock()
		defer s.mu.Unlock()
		s.busy, s.ended = false, err
		if err == nil {
			s.now = a
		}
	})
}
