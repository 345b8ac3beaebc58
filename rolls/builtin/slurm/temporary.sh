#!/bin/sh
# Gives each job a mount namespace with temporary directories of its own.
#
# Slurm 22.05 passes no mount and no unmount into it, so a data volume could be taken from under a job. Podman runs all
# containers of an account in the namespace of its first job. Such nodes keep one /tmp for all jobs.
set -eu
# Each command of Slurm complains of an empty file.
echo '# Jobs share the temporary directories of this node.' >/etc/slurm/temporary.conf
if [ "$VCN_OS" = debian-12 ] || [ -e /usr/bin/podman ]; then exit 0; fi
# slurmstepd stays outside of the namespace, and MPI programs must open the files that it makes for PMIx in TmpFS.
install -d -m 1777 /var/spool/slurm-steps
printf '%s\n' JobContainerType=job_container/tmpfs TmpFS=/var/spool/slurm-steps >/etc/slurm/temporary.conf
[ ! -e /etc/slurm/job_container.conf ] || exit 0
echo 'BasePath=/var/spool/slurm-tmp AutoBasePath=true Dirs=/tmp,/var/tmp,/dev/shm Shared=true' >/etc/slurm/job_container.conf
