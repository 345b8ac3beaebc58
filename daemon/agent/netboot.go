package agent

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"vcn/fsm/model"
	"vcn/hostops"
)

const (
	// servedPrefix begins the serial number of a disk with an image, and the name of its file.
	servedPrefix = hostops.ImageSerialPrefix
	// servedUnit divides the size of such a disk. It is large so that two hosts all but always pack
	// one image to the same size: a frontend that migrates expects that.
	servedUnit = 16 << 20
	// servedZeros follow the stream at least. Fewer would look like the start of a frame that was cut off.
	servedZeros = 4
)

// servedSerial returns the name by which a worker asks its frontend for an image.
func servedSerial(digest string) string { return fmt.Sprintf("%s%.14s", servedPrefix, digest) }

// netboot gives a frontend the images that it serves, as disks. It tells a worker that installs itself
// where its image is; rolls/vcninit reads that.
func (a *Agent) netboot(ctx context.Context, dir string, n model.NodeWork, c model.ClusterWork, spec *hostops.DomainSpec) error {
	if i := slices.IndexFunc(c.Nodes, func(o model.Node) bool { return o.Name == n.Node }); i >= 0 && c.Nodes[i].Netboot {
		_, bits, _ := strings.Cut(c.Subnet, "/")
		spec.Cmdline += fmt.Sprintf(" vcn.install=%s,%s,%s/%s,%s", servedSerial(n.ImageDigest), n.PrivateMAC, c.Nodes[i].PrivateIP, bits, c.Nodes[0].PrivateIP)
	}
	if !n.Frontend {
		return nil
	}
	unused, err := filepath.Glob(filepath.Join(dir, servedPrefix+"*"))
	if err != nil {
		return err
	}
	for _, digest := range n.Serves {
		path := filepath.Join(dir, servedSerial(digest))
		if err := a.packImage(ctx, digest, path); err != nil {
			return err
		}
		unused = slices.DeleteFunc(unused, func(p string) bool { return p == path })
		spec.Data = append(spec.Data, hostops.DataDisk{Serial: servedSerial(digest), Disk: hostops.Disk{Path: path}, ReadOnly: true})
	}
	for _, path := range unused {
		err = errors.Join(err, os.RemoveAll(path))
	}
	return err
}

// packImage writes an image's stream to a file, unless the file is there.
func (a *Agent) packImage(ctx context.Context, digest, path string) error {
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	f, err := os.OpenFile(path+".new", os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	defer f.Close()
	if err := a.cfg.Images.Export(ctx, digest, false, f); err != nil {
		return err
	}
	size, err := f.Seek(0, io.SeekCurrent)
	if err := errors.Join(err, f.Truncate(((size+servedZeros)/servedUnit+1)*servedUnit), f.Sync()); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}
