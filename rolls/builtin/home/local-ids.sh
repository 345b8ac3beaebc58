#!/bin/sh
# useradd takes the number after the highest one in use. From 2001 on, that may own the files of an account
# of the project which this cluster lacks.
[ ! -e /etc/login.defs ] || sed -i -E 's/^(UID_MAX|GID_MAX)[[:space:]].*/\1 2000/' /etc/login.defs
