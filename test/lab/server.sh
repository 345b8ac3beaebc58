# Makes out/{root.img,vmlinuz} and modules/ below $WORK for machines with Config.Server: what Debian
# $RELEASE installs on every server, and $PACKAGES, from the package sources given as arguments.
set -euo pipefail
cd "$WORK"
mkdir out modules
mmdebstrap --quiet --mode=root --variant=important --format=directory --include="$PACKAGES" \
	--aptopt="$WORK/apt.conf" --dpkgopt=force-unsafe-io "$RELEASE" tree "$@"
set -- tree/boot/vmlinuz-*
[ $# = 1 ] || { echo "want one kernel: $*" >&2; exit 1; }
cp "$1" out/vmlinuz
rm -f tree/boot/initrd* tree/initrd* tree/vmlinuz*
cp -a tree/lib/modules/*/. modules/

# The ways to fetch packages are this machine's. Whoever uses the server says its own.
rm tree/etc/apt/apt.conf.d/99mmdebstrap
rm -rf tree/etc/apt/sources.list tree/etc/apt/sources.list.d/* tree/var/lib/apt/lists/* tree/var/cache/apt/*.bin
rm -f tree/var/lib/dbus/machine-id
: >tree/etc/machine-id

echo "packing the root, $(du -sxm tree | cut -f1) MB"
MKE2FS_CONFIG=/dev/null mke2fs -q -F -t ext4 -L lab-server -b 4096 -I 256 -m 0 \
	-O none,ext_attr,dir_index,filetype,extent,64bit,flex_bg,sparse_super,large_file,huge_file,dir_nlink,extra_isize,metadata_csum \
	-d tree out/root.img 16G >/dev/null
sync out/root.img out/vmlinuz
