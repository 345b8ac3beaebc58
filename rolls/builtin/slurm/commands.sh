#!/bin/sh
# Debian has no seff.
set -eu
[ -e /usr/local/bin/seff ] || ln -s /usr/lib/vcn/seff /usr/local/bin/seff
[ ! -e /usr/sbin/slurmdbd ] || exit 0
for name in sacct sacctmgr sreport sshare; do
	[ -e /usr/local/bin/$name ] || ln -s /usr/lib/vcn/needs-accounting /usr/local/bin/$name
done
