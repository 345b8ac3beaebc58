#!/bin/sh
set -eu
# The way of the server has the node's own host key. See sshd_config.
rm -f /etc/oar/oar_ssh_host_*
# OAR 2.6 would answer each login with a warning, and so break scp and mpirun.
if [ -e /usr/share/pam-configs/oar-node ]; then
	DEBIAN_FRONTEND=noninteractive pam-auth-update --disable oar-node
fi
