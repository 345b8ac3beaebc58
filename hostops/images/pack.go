package images

import (
	"context"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"vcn/internal/durable"
	"vcn/rolls"
)

// describeScript prints what the manifest wants, in sections.
const describeScript = `set -eu
dpkg-query -W -f '${Package} ${Version} ${source:Package} ${source:Version}\n'; echo
cat /etc/passwd; echo
cat /etc/group; echo
ls /usr/lib/modules
`

// describe fills in the manifest from the finished tree.
func (b *builder) describe(ctx context.Context) error {
	out, err := b.tree.inside(ctx, step{name: "describe", args: []string{"sh", "-c", describeScript}})
	if err != nil {
		return b.ofKernel(err, exitStatus(err)) // without a kernel there are no modules
	}
	b.man, err = parseManifest(string(out))
	if err != nil {
		return b.ofKernel(err, 1)
	}
	b.man.Recipe, b.man.Appliance, b.man.Rolls = b.recipe.Digest(), b.recipe.Appliance, b.recipe.Names()
	b.man.Edition, b.man.System = b.recipe.Edition, b.recipe.System
	b.man.Cmdline, b.man.StaleSources = cmdline, b.pool.stale != nil
	return nil
}

// ofKernel puts the failure of a step down to the kernel that a roll names, if one does. See ofRecipe.
func (b *builder) ofKernel(err error, status int) error {
	k := b.recipe.Kernel()
	if k.Name == "" {
		return err
	}
	return ofRecipe(fmt.Errorf("roll %s: kernel %s: %w", k.Roll.ID(), k.Name, err), status)
}

func parseManifest(out string) (m rolls.Manifest, err error) {
	parts := strings.SplitN(strings.TrimSpace(out), "\n\n", 4)
	if len(parts) != 4 {
		return m, fmt.Errorf("%w: describe: %d sections of 4", ErrBuild, len(parts))
	}
	m.Packages, m.Sources = parsePackages(parts[0])
	m.Users, m.Groups = map[string]rolls.ID{}, map[string]int{}
	for _, line := range strings.Split(parts[1], "\n") {
		f := strings.Split(line, ":")
		if len(f) != 7 {
			return m, fmt.Errorf("%w: /etc/passwd: %q", ErrBuild, line)
		}
		var id rolls.ID
		if id.UID, err = strconv.Atoi(f[2]); err == nil {
			id.GID, err = strconv.Atoi(f[3])
		}
		if err != nil {
			return m, fmt.Errorf("%w: /etc/passwd: %q", ErrBuild, line)
		}
		m.Users[f[0]] = id
	}
	for _, line := range strings.Split(parts[2], "\n") {
		f := strings.Split(line, ":")
		if len(f) != 4 {
			return m, fmt.Errorf("%w: /etc/group: %q", ErrBuild, line)
		}
		if m.Groups[f[0]], err = strconv.Atoi(f[2]); err != nil {
			return m, fmt.Errorf("%w: /etc/group: %q", ErrBuild, line)
		}
	}
	kernels := strings.Fields(parts[3])
	if len(kernels) != 1 {
		return m, fmt.Errorf("%w: the image has %d kernels, want one: %s", ErrBuild, len(kernels), strings.Join(kernels, " "))
	}
	m.Kernel = kernels[0]
	return m, nil
}

// parsePackages reads lines of "NAME VERSION SOURCE SOURCE-VERSION".
func parsePackages(text string) (versions map[string]string, sources map[string]rolls.SourcePackage) {
	versions, sources = map[string]string{}, map[string]rolls.SourcePackage{}
	for line := range strings.Lines(text) {
		var own, source rolls.SourcePackage
		_, err := fmt.Sscan(line, &own.Name, &own.Version, &source.Name, &source.Version)
		if versions[own.Name] = own.Version; err == nil && source != own {
			sources[own.Name] = source
		}
	}
	return versions, sources
}

// bootFiles takes the kernel out of the tree and packs the initrd.
func (b *builder) bootFiles(ctx context.Context) error {
	b.say("packing kernel %s and initrd", b.man.Kernel)
	mods := filepath.Join(b.work, "modules")
	if err := os.Mkdir(mods, 0o755); err != nil {
		return err
	}
	env := []string{"KERNEL=" + b.man.Kernel, "OUT=" + b.out, "MODS=" + mods}
	const lists = `cp "$ROOT/boot/vmlinuz-$KERNEL" "$OUT/kernel"
cd "$ROOT/usr/lib/modules/$KERNEL"; cp modules.dep modules.builtin "$MODS/"`
	if err := b.takeOut(ctx, step{name: "take out the kernel", script: lists, env: env}, mods); err != nil {
		return err
	}
	dep, err := os.ReadFile(filepath.Join(mods, "modules.dep"))
	if err != nil {
		return err
	}
	builtin, err := os.ReadFile(filepath.Join(mods, "modules.builtin"))
	if err != nil {
		return err
	}
	files, err := initrdFiles(string(dep), string(builtin))
	if err != nil {
		return b.ofKernel(fmt.Errorf("%w: %v", ErrBuild, err), 1)
	}
	const copyMods = `cd "$ROOT/usr/lib/modules/$KERNEL"` + "\n" + copyModules
	if err := b.takeOut(ctx, step{name: "take out modules", script: copyMods, args: files, env: env}, mods); err != nil {
		return err
	}
	initrd, err := packInitrd(b.store.cfg.InitPath, mods, files)
	if err != nil {
		return fmt.Errorf("pack initrd: %w", err)
	}
	return durable.WriteFile(filepath.Join(b.out, initrdName), initrd, 0o644)
}

// takenBytesMax bounds the modules and their lists together. vcnd reads them, outside the build's limit on memory.
const takenBytesMax = 256 << 20

// takeOut runs a step that copies files from the tree into dir, and fails if they are too large to read.
func (b *builder) takeOut(ctx context.Context, s step, dir string) error {
	if _, err := b.tree.merged(ctx, s); err != nil {
		return err
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	var size int64
	for _, e := range entries {
		info, err := e.Info()
		if err != nil {
			return err
		}
		if size += info.Size(); size > takenBytesMax {
			return lastingError{fmt.Errorf("%w: %s: with %s, the files for the initrd have more than %d MiB", ErrBuild, s.name, e.Name(), takenBytesMax>>20)}
		}
	}
	return nil
}

// mkfsScript makes the root disk. mke2fs reads the tree itself: no loop device,
// no mount of the new file system. The journal is small; resize_inode lets the
// guest grow the file system while it runs. The features are spelled out because
// the host's mke2fs.conf must not decide: without ext_attr mke2fs drops file
// capabilities (ping would need root) and does not say so.
const mkfsScript = `used=$(du -sxm "$ROOT" | cut -f1)
mb=$SIZE_MB
if [ $((used * 6)) -gt $((mb * 5)) ]; then mb=$(((used * 6 / 5 / 1024 + 1) * 1024)); fi
features=has_journal,ext_attr,resize_inode,dir_index,filetype,extent,64bit,flex_bg,sparse_super,large_file,huge_file,dir_nlink,extra_isize,metadata_csum
mke2fs -q -F -t ext4 -L vcn-root -U "$UUID" -b 4096 -I 256 -J size=16 -m "$RESERVED_PERCENT" -O "none,$features" \
	-E hash_seed="$UUID" -d "$ROOT" "$OUT/root.img" "${mb}M"
[ "$RESERVED_PERCENT" = 0 ] || tune2fs -g "$RESERVED_GID" "$OUT/root.img" >/dev/null
sync "$OUT/root.img" "$OUT/kernel"
`

// An image with the group reserveGroup keeps reservedPercent of its blocks for root and for this
// group. When the file system grows, the kernel rounds the share down: it adds 1% of the new blocks.
const (
	reserveGroup    = "vcn-reserve"
	reservedPercent = 2
)

func (b *builder) rootDisk(ctx context.Context) error {
	b.say("packing the root disk")
	percent := 0
	gid, ok := b.man.Groups[reserveGroup]
	if ok {
		percent = reservedPercent
	}
	_, err := b.tree.merged(ctx, step{name: "pack the root disk", script: mkfsScript, env: []string{
		"OUT=" + b.out, "UUID=" + digestUUID(b.lock.Digest()),
		"SIZE_MB=" + strconv.FormatInt(b.store.cfg.DiskBytes>>20, 10),
		"RESERVED_PERCENT=" + strconv.Itoa(percent), "RESERVED_GID=" + strconv.Itoa(gid),
		"MKE2FS_CONFIG=/dev/null",
	}})
	return err
}

// digestUUID makes a UUID (version 8, RFC 9562) of a digest's first half.
func digestUUID(digest string) string {
	b, err := hex.DecodeString(digest[:32])
	if err != nil {
		panic("images: digest " + digest + " is not hex")
	}
	b[6], b[8] = b[6]&0x0f|0x80, b[8]&0x3f|0x80
	h := hex.EncodeToString(b)
	return strings.Join([]string{h[:8], h[8:12], h[12:16], h[16:20], h[20:]}, "-")
}
