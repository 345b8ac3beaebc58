#!/bin/sh
# The common files of PAM also serve cron and at, which an owner may install later.
set -eu
DEBIAN_FRONTEND=noninteractive pam-auth-update --enable vcn-slices
grep -q slice-join /etc/pam.d/common-session
