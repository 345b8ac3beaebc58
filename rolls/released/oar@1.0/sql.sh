#!/bin/sh
# oar-sql: runs SQL from stdin on OAR's database, in one transaction, and prints rows as words.
cd /
# /usr/bin/psql is a script in Perl that looks for this program.
exec timeout 20 setpriv --reuid oar --regid oar --clear-groups \
	/usr/lib/postgresql/15/bin/psql -X -q -A -t -F ' ' -1 -v ON_ERROR_STOP=1 -h /run/vcn-oar-db oar
