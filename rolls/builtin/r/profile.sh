#!/bin/sh
# R reads one profile of the site. Debian's stays, and admins can add to it.
set -eu
echo 'source("/usr/lib/vcn/profile.R")' >>/etc/R/Rprofile.site
