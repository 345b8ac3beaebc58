#!/bin/sh
# JupyterLab shows the cluster's notices, such as the warnings before its end. Hosts serve the script.
set -eu
[ "$VCN_OS" != debian-12 ] || exit 0
page=/usr/share/jupyter/lab/static/index.html
sed -i --follow-symlinks 's|</head>|<script defer src="/.vcn/notices.js"></script>&|' $page
grep -q /.vcn/notices.js $page
