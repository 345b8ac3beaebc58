#!/bin/sh
# Debian's SciPy wants Pythran, and with it Boost and a C++ compiler, 450 MiB in all.
# It needs them only while it is built itself. The tables of unicode-data are for
# people who make fonts. An empty package takes the place of each.
set -eu
for name in python3-pythran unicode-data; do
	version=$(dpkg-query -W -f '${Version}' "$name")
	mkdir -p "$name/DEBIAN"
	cat >"$name/DEBIAN/control" <<EOF
Package: $name
Version: $version+vcn
Architecture: all
Multi-Arch: foreign
Maintainer: vcn
Description: empty: nothing here needs it to run
 The real one: apt install $name=$version
EOF
	dpkg-deb -Znone --root-owner-group --build "$name" "$name.deb" >/dev/null
done
dpkg -i python3-pythran.deb unicode-data.deb
# pip recommends the compiler too, and apt would keep it for that.
apt-get -q -y -o APT::AutoRemove::RecommendsImportant=false -o APT::AutoRemove::SuggestsImportant=false autoremove --purge
