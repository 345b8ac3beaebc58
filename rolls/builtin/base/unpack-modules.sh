#!/bin/sh
# Each boot loads these large modules, and Debian 13 packs them with xz. modprobe prefers the copies in updates.
set -eu
for dir in /lib/modules/*; do
	packed=$(grep -oE '^[^:]*/(auth_rpcgss|lockd|netfs|nf_conntrack|nf_tables|nfs|nfsd|nfsv4|sunrpc)\.ko\.xz' "$dir/modules.dep") || continue
	mkdir -p "$dir/updates/vcn"
	for module in $packed; do
		# The image has no xz.
		/usr/lib/apt/apt-helper cat-file "$dir/$module" >"$dir/updates/vcn/$(basename "$module" .xz)"
	done
	depmod "${dir##*/}"
done
