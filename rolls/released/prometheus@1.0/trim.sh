#!/bin/sh
# Tables of old time zones, 210 MiB, which no page reads.
set -eu
rm -rf /usr/share/javascript/moment-timezone/data
