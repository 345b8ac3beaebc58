#!/bin/sh
# Slurm opens this library by a name that only its development package has.
set -eu
cd /usr/lib/*/pmix2/lib
ln -sf libpmix.so.2 libpmix.so
