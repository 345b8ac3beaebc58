#!/bin/sh
# Debian's JupyterLab wants over 500 packages of Node.js, 900 MiB in all. It needs them only to build
# itself anew, and comes built. So the builder only fetches it, and this installs it without them.
set -eu
[ "$VCN_OS" != debian-12 ] || exit 0
if [ ! -e /usr/bin/jupyter-lab ]; then # another package may have brought the whole one
	dpkg-deb --raw-extract /run/vcn/repo/jupyterlab_*.deb lab
	rm -rf lab/usr/share/nodejs lab/usr/share/doc/node-* lab/DEBIAN/md5sums
	depends=$(sed -n 's/^Depends://p' lab/DEBIAN/control | tr , '\n' | grep '^ python3' | paste -sd ,)
	sed -i "/^Provides:/d; s/^Version:.*/&+vcn/; s/^Depends:.*/Depends:$depends/" lab/DEBIAN/control
	dpkg-deb -Znone --build lab lab.deb >/dev/null
	dpkg --force-unsafe-io -i lab.deb
fi

# Nobody is asked whether Jupyter may fetch news, or build itself.
mkdir -p /etc/jupyter/labconfig
echo '{"buildCheck": false, "disabledExtensions": {"@jupyterlab/apputils-extension:announcements": true}}' >/etc/jupyter/labconfig/page_config.json
