#!/bin/sh
# bash reads the first file in scripts, and the second one in commands that ssh runs.
set -eu
echo 'BASH_ENV DEFAULT=/usr/lib/vcn/module.sh' >>/etc/security/pam_env.conf
sed -i '1i . /usr/lib/vcn/module.sh' /etc/bash.bashrc
