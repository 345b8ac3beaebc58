#!/bin/sh
# Scripts, jobs and the commands of ssh read no profile, but this file of the roll modules.
set -eu
[ ! -e /usr/lib/vcn/module.sh ] || echo '. /usr/local/etc/profile.d/conda.sh' >>/usr/lib/vcn/module.sh
