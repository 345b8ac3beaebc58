#!/bin/sh
# Undoes the defaults of Debian 13 that do not suit a node.
set -eu
[ "$VCN_OS" != debian-12 ] || exit 0

# /tmp stays on the disk: in memory it would take from jobs.
ln -sf /dev/null /etc/systemd/system/tmp.mount

# A class behind one address, and all terminals of the web pages, look like one client. One person's
# failed logins must not shut out the others.
echo 'PerSourcePenalties no' >>/etc/ssh/sshd_config.d/vcn.conf

# A boot would make this link, and it would then count as an edit of the owner's.
cp locale /etc/locale.conf
ln -sf ../locale.conf /etc/default/locale
