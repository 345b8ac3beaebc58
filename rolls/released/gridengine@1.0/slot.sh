#!/bin/sh
# gridengine-slot: tells Grid Engine how long jobs may run: until the cluster's slot ends. A job
# that asks for more (-l h_rt) waits until the slot is extended, or until the cluster comes back
# after it was parked. One that asks for nothing runs to the end.
#
# VCN_ROOT is for tests.
set -u
read -r end <"${VCN_ROOT-}/etc/gridengine/slot-end" || exit 0
left=$((end - $(date +%s)))
[ $left -gt 0 ] || left=1
timeout 20 qconf -mattr exechost complex_values h_rt=$left global >/dev/null
