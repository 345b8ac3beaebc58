#!/bin/bash
# An admin shares two environments. A mistake and a stranger add none.
echo 'dependencies: [nunpy]' >wrong.yml
if vcn-env add wrong wrong.yml; then exit 1; fi
sudo -u bob vcn-env add mine lab.yml 2>&1 | grep 'only admins'
vcn-env add lab lab.yml
echo 'dependencies: [apptainer]' >apptainer.yml
vcn-env add apptainer apptainer.yml
[ "$(vcn-env list | cut -d ' ' -f 1 | xargs)" = 'MODULE apptainer/1 lab/1' ]
grep -E '/numpy-.*#[0-9a-f]{64}$' /apps/envs/lab-1.lock.txt
