#!/bin/bash
# An admin shares two environments, and has a third in the home. A mistake and a stranger add none.
echo 'dependencies: [nunpy]' >wrong.yml
if vcn-env add wrong wrong.yml; then exit 1; fi
sudo -u bob vcn-env add mine lab.yml 2>&1 | grep 'only admins'
vcn-env add lab lab.yml
echo 'dependencies: [apptainer]' >apptainer.yml
vcn-env add apptainer apptainer.yml
[ "$(vcn-env list | cut -d ' ' -f 1 | xargs)" = 'MODULE apptainer/1 lab/1' ]
grep -E '/numpy-.*#[0-9a-f]{64}$' /apps/envs/lab-1.lock.txt
bash -lec 'micromamba create --yes --quiet --no-pyc --name own python=3.13 numpy; micromamba activate own; python -c "import numpy"'
echo 'import sys; print("in", sys.prefix)' | /usr/local/envs/lab-1/bin/jupyter-run --kernel lab.python3 --RunApp.kernel_timeout=300 | grep 'in /usr/local/envs/lab-1'
