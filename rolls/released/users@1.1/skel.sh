#!/bin/sh
# Gives each new home what the system gives new homes, and leaves alone what is
# there. Each user copies it himself, so that it is his.
set -eu
while IFS=: read -r name _ uid gid _ home _; do
	[ -n "$name" ] && [ -d "$home" ] || continue
	setpriv --reuid "$uid" --regid "$gid" --clear-groups cp -rn /etc/skel/. "$home"
done </etc/vcn/accounts
