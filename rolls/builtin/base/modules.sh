#!/bin/sh
# Makes the modules of the kernel cheaper that a node loads at each boot.
set -eu
# systemd loads these unasked. A program that needs one still gets it by its name.
printf 'blacklist %s\n' ip_tables qemu_fw_cfg >/etc/modprobe.d/vcn.conf
# Unpacking these takes an emulated processor a third of a second. They keep their names and their
# signatures: modprobe goes by the content, and a new kernel's package replaces them.
for name in sunrpc auth_rpcgss lockd netfs nfs nfsv4 nfsd nf_tables nf_conntrack; do
	find /usr/lib/modules -name "$name.ko.xz" | while read -r module; do
		/usr/lib/apt/apt-helper cat-file "$module" >"$module.plain"
		mv "$module.plain" "$module"
	done
done
