#!/bin/sh
set -eu
# Debian's package lacks these directories.
install -d -o condor -g condor /var/spool/condor /var/lib/condor/execute
install -d -m 700 /etc/condor/passwords.d /etc/condor/tokens.d
# Its rules of access are for tokens. pool.config has the cluster's.
rm /etc/condor/config.d/00-htcondor-9.0.config
