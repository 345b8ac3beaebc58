#!/bin/sh
# Builds the modules that CUDA needs. DKMS would serve no purpose, because a node always boots its image's kernel.
set -eu
build=$(mktemp -d)
tar -C "$build" --strip-components=2 -xf /usr/src/nvidia-open-kernel.tar.xz
for kernel in /boot/vmlinuz-*; do
	kernel=${kernel#/boot/vmlinuz-}
	# Newer kernels give pci_resize_resource a fourth argument, and Debian's driver may lag behind.
	if grep -q exclude_bars "/lib/modules/$kernel/source/include/linux/pci.h"; then
		sed -i 's/\(pci_resize_resource(pci_dev, NV_GPU_BAR1, requested_size\))/\1, 0)/' "$build/nvidia/nv-pci.c"
	fi
	make -s -C "$build" -j "$(nproc)" modules KERNEL_UNAME="$kernel" NV_KERNEL_MODULES='nvidia nvidia-uvm'
	strip --strip-debug "$build"/*.ko
	install -D -m 644 -t "/lib/modules/$kernel/updates" "$build"/*.ko
	depmod "$kernel"
	modinfo -k "$kernel" -F version nvidia
done
rm -r "$build" /usr/src/nvidia-open-kernel.tar.xz
echo 'blacklist nouveau' >/etc/modprobe.d/vcn-nvidia.conf
