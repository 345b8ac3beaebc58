#!/bin/sh
# The way of the server has the node's own host key. See sshd_config.
set -eu
rm -f /etc/oar/oar_ssh_host_*
