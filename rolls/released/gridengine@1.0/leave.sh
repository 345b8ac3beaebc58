#!/bin/sh
# Runs when a worker powers off, before anything else stops. It gets no more jobs, and those that it
# has go back to the queue. gridengine-ready gives it jobs again, unless people had disabled it.
read -r node </etc/hostname
if [ -z "$(timeout 10 qselect -q "*@$node" -qs d 2>/dev/null)" ]; then
	timeout 10 qmod -d "*@$node" && : >/var/lib/vcn/gridengine-left
fi
timeout 10 qmod -rq "*@$node"
