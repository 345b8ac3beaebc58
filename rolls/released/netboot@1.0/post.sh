#!/bin/bash
# A node that has installed itself runs the frontend's /etc/vcn/post-install.
set -eu
read -r cmdline </proc/cmdline
[[ $cmdline == *vcn.install=* ]] || exit 0
script=/var/lib/vcn/post-install
fetch() { echo post-install >&0 && read -rt 60 answer && [ "$answer" = ok ] && timeout 60 cat >$script; }
# The frontend turns nodes away while it installs many.
until (fetch <>/dev/tcp/frontend/612); do sleep 2; done
chmod 700 $script
$script >/var/log/vcn-post-install.log 2>&1
