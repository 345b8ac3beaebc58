#!/bin/sh
# Runs the command of OAR that it is called as on the frontend, in the same directory.
words=
for word in "$PWD" "${0##*/}" "$@"; do
	words="$words '$(printf %s "$word" | sed "s/'/'\\\\''/g")'"
done
terminal=
[ ! -t 0 ] || terminal=-t
exec ssh -q $terminal frontend "set -- $words;"' cd "$1" && shift && exec "$@"'
