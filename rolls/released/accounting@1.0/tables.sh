#!/bin/sh
# Makes the database with the tables of slurmdbd: on a node it would take some time, at
# the first boot.
set -eu
data=/var/lib/slurm/accounting run=/run/vcn-slurm-db cnf=/etc/slurm/accounting-db.cnf
sql=/usr/share/mysql log=/var/log/slurm/slurmdbd.log
install -d -o slurm -g slurm -m 700 $data $run
wait_for() {
	n=0
	until "$@"; do
		n=$((n + 1))
		[ $n -lt 600 ] || { echo "this does not come true: $*"; tail "$log"; exit 1; }
		sleep 0.1
	done
}

{
	printf '%s;\n' "CREATE DATABASE mysql" "USE mysql"
	cat $sql/mysql_system_tables.sql $sql/mysql_system_tables_data.sql
	printf '%s;\n' "FLUSH PRIVILEGES" "CREATE USER slurm@localhost IDENTIFIED VIA unix_socket" \
		"GRANT ALL ON slurm_acct_db.* TO slurm@localhost"
} | mariadbd --defaults-file=$cnf --user=slurm --bootstrap 2>/dev/null
mariadbd --defaults-file=$cnf --user=slurm 2>/dev/null &
db=$!
wait_for [ -S $run/socket ]
: >$log
MYSQL_UNIX_PORT=$run/socket slurmdbd -D 2>/dev/null &
wait_for grep -q 'slurmdbd version .* started' $log
kill -KILL $!
kill $db
wait $db
rm $log
