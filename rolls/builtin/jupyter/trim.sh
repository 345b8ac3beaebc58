#!/bin/sh
# Debian's JupyterLab wants over 500 packages of Node.js, 900 MiB in all. It needs them only to build
# itself anew, and comes built. A copy of the package without them takes its place.
set -eu
[ "$VCN_OS" != debian-12 ] || exit 0
version=$(dpkg-query -W -f '${Version}' jupyterlab)
mkdir -p lab/DEBIAN
dpkg -L jupyterlab | grep -Ev '^/usr/share/(nodejs|doc)|\.js\.map$' | tar -c --no-recursion --ignore-failed-read -T - | tar -x -C lab
for f in conffiles postinst prerm; do cp "/var/lib/dpkg/info/jupyterlab.$f" "lab/DEBIAN/$f"; done
cat >lab/DEBIAN/control <<EOF
Package: jupyterlab
Version: $version+vcn
Architecture: all
Maintainer: vcn
Depends: $(dpkg-query -W -f '${Depends}' jupyterlab | tr , '\n' | grep '^ *python3' | paste -sd ,)
Description: JupyterLab without the tools that build it
 The whole one: apt install jupyterlab=$version
EOF
dpkg-deb -Znone --root-owner-group --build lab lab.deb >/dev/null
dpkg -i lab.deb
apt-get -q -y -o APT::AutoRemove::RecommendsImportant=false -o APT::AutoRemove::SuggestsImportant=false autoremove --purge

# Nobody is asked whether Jupyter may fetch news, or build itself.
mkdir -p /etc/jupyter/labconfig
echo '{"buildCheck": false, "disabledExtensions": {"@jupyterlab/apputils-extension:announcements": true}}' >/etc/jupyter/labconfig/page_config.json
