#!/bin/sh
# Debian's file has nodes find each other by multicast. Where they report is in conf.d/vcn.conf.
set -eu
conf=/etc/ganglia/gmond.conf
sed -i -e '/^\(cluster\|udp_send_channel\|udp_recv_channel\|tcp_accept_channel\) {/,/^}/d' \
	-e 's/^\( *send_metadata_interval =\) 0/\1 30/' $conf
grep -q 'send_metadata_interval = 30' $conf
! grep -q mcast_join $conf
[ "$VCN_APPLIANCE" = frontend ] || sed -i 's/^\( *deaf =\) no/\1 yes/' $conf
