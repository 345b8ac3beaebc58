#!/bin/sh
# The root file system keeps room for root and for the group vcn-reserve. All services join the
# group, so they go on when people have filled the disk.
# The packages of all rolls are installed by now, and no person has an account yet.
set -eu
groupadd --system vcn-reserve
gpasswd --members "$(awk -F: '$1 != "root" && $1 != "nobody" { print $1 }' /etc/passwd | paste -sd ,)" vcn-reserve
