#!/bin/sh
# Makes OAR's database: on a node it would take some time, at the first boot.
set -eu
data=/var/lib/oar/db run=/run/vcn-oar-db bin=/usr/lib/postgresql/15/bin tables=/usr/lib/oar/database
as_oar() { setpriv --reuid oar --regid oar --clear-groups env HOME=/var/lib/oar LC_ALL=C "$@"; }
rm -f /var/lib/oar/.ssh/id_rsa* # each cluster has a key of its own
pg_dropcluster 15 main
install -d -o oar -g oar -m 700 $data $run
cd /
as_oar $bin/initdb -D $data -E UTF8 --locale=C --auth-local=peer --no-sync >/dev/null
cat >>$data/postgresql.conf <<END
listen_addresses = ''
unix_socket_directories = '$run'
shared_buffers = 16MB
jit = off
END
as_oar $bin/pg_ctl -D $data -w -l $run/log -o -F start >/dev/null || { cat $run/log; exit 1; }
as_oar psql -q -h $run postgres -c 'CREATE DATABASE oar'
for f in pg_structure default_data pg_default_admission_rules; do
	as_oar psql -q -v ON_ERROR_STOP=1 -h $run oar -f $tables/$f.sql
done
as_oar $bin/pg_ctl -D $data -w -m fast stop >/dev/null
rm -rf $run

# PostgreSQL would compile large queries with LLVM, which has 130 MiB. An empty package takes its place.
for name in libllvm14 libz3-4; do
	version=$(dpkg-query -W -f '${Version}' "$name")
	mkdir -p "$name/DEBIAN"
	cat >"$name/DEBIAN/control" <<END
Package: $name
Version: $version+vcn
Architecture: amd64
Multi-Arch: same
Maintainer: vcn
Description: empty: nothing here needs it to run
 The real one: apt install $name=$version
END
	dpkg-deb -Znone --root-owner-group --build "$name" "$name.deb" >/dev/null
done
dpkg -i libllvm14.deb libz3-4.deb
