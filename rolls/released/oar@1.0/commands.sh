#!/bin/sh
set -eu
for name in oarsub oarstat oardel oarnodes oarhold oarresume oarwalltime; do
	ln -s /usr/lib/vcn/oar-elsewhere /usr/local/bin/$name
done
