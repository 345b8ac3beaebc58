package netboot

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/hex"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"vcn/daemon/config"
	"vcn/daemon/process"
	"vcn/hostops/images"
)

// HostImage describes the image of hosts that run the program vcnd, which lies in a directory with
// vcn-installer. spec names their system, and c their packages. store builds the image in dir.
func HostImage(vcnd string, spec images.HostSpec, c config.Install, store *images.Store, dir string) (Image, error) {
	sum, err := process.Digest(vcnd)
	if err != nil {
		return Image{}, fmt.Errorf("read this program: %w", err)
	}
	return Image{
		Dir: dir, Stamp: strings.Join(append([]string{hex.EncodeToString(sum[:]), spec.System.String()}, c.Packages...), " "),
		Installer: filepath.Join(filepath.Dir(vcnd), "vcn-installer"),
		Build: func(ctx context.Context, dir string, progress func(string)) error {
			file := c.PackageFile
			if file == "" {
				tmp, err := os.MkdirTemp("", "vcn-package-")
				if err != nil {
					return err
				}
				defer os.RemoveAll(tmp)
				if file, err = repack(ctx, tmp); err != nil {
					return err
				}
			}
			spec.Package, spec.Packages = file, c.Packages
			return store.BuildHost(ctx, spec, dir, progress)
		},
	}, nil
}

// repackScript makes a package of what is installed, in directory $1.
//
//go:embed repack.sh
var repackScript string

// repack makes vcn's Debian package anew from what is installed here.
func repack(ctx context.Context, dir string) (string, error) {
	out, err := exec.CommandContext(ctx, "sh", "-euc", repackScript, "repack.sh", dir).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("make a package for new hosts of what is installed here: %w: %s. Install vcn here as a package, or name its file in install.packageFile", err, bytes.TrimSpace(out))
	}
	return filepath.Join(dir, "vcn.deb"), nil
}
