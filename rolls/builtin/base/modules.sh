#!/bin/sh
# systemd loads these modules unasked at each boot. A program that needs one still gets it by its name.
set -eu
printf 'blacklist %s\n' ip_tables qemu_fw_cfg >/etc/modprobe.d/vcn.conf
