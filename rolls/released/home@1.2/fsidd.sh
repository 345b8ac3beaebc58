#!/bin/sh
# Debian 13's NFS server requires this daemon, which only serves shares of other servers' shares.
# It is masked, and would keep the server from starting.
rm -f /etc/systemd/system/*.requires/fsidd.service
