#!/bin/sh
# Slurm opens this library by a name that only its development package has.
set -eu
cd /usr/lib/*/pmix2/lib
ln -sf libpmix.so.2 libpmix.so
# Open MPI needs PMIx from srun. Other clusters do without it, because it slows the start of each step.
default=none
[ ! -e /usr/bin/mpirun.openmpi ] || default=pmix
echo "MpiDefault=$default" >/etc/slurm/mpi.conf
