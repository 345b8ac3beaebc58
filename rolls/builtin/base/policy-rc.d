#!/bin/sh
# policy-rc.d [--quiet] SERVICE ACTION: see invoke-rc.d(8). While vcn installs updates, packages neither stop nor start
# services. Their wishes are noted in the file VCN_RESTARTS. At any other time they do as without this program.
[ "$1" != --quiet ] || shift
case $2 in
"("*) exit 101 ;; # the service is disabled
status) exit 0 ;;
esac
[ -n "${VCN_RESTARTS-}" ] || exit 0
case $2 in
*restart) echo "${1%.service}.service" >>"$VCN_RESTARTS" ;;
esac
exit 101
