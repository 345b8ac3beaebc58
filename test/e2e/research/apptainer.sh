#!/bin/bash
# An account without sudo packs a container, and runs it in a job.
sudo -iu bob bash -ex <<'END'
module load apptainer
mkdir -p root/{etc,home,proc,sys,dev,tmp,var/tmp}
tar -ch -C / bin/sh bin/cat lib64/ld-linux-x86-64.so.2 lib/x86_64-linux-gnu/libc.so.6 | tar -x -C root
echo contained >root/mark
apptainer build --force small.sif root </dev/null
srun -t 20 apptainer exec small.sif cat /mark </dev/null | grep -x contained
END
