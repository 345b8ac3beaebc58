#!/bin/sh
# A package restarts its services at each update, whatever runs in them. vcn-update.service decides that itself.
set -eu
[ -e /usr/sbin/policy-rc.d ] || install -m 755 policy-rc.d /usr/sbin/policy-rc.d
