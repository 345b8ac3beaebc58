#!/bin/sh
# Makes the database with the tables of slurmdbd: on a node it would take some time, at
# the first boot.
set -eu
data=/var/lib/slurm/accounting run=/run/vcn-slurm-db cnf=/etc/slurm/accounting-db.cnf
sql=/usr/share/mariadb/mariadb log=/var/log/slurm/slurmdbd.log
[ "$VCN_OS" != debian-12 ] || sql=/usr/share/mysql/mysql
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
	cat ${sql}_system_tables.sql ${sql}_system_tables_data.sql
	# slurmdbd would make its database, but MariaDB 11's library is then of no use to it.
	printf '%s;\n' "CREATE DATABASE slurm_acct_db" "FLUSH PRIVILEGES" "CREATE USER slurm@localhost IDENTIFIED VIA unix_socket" \
		"GRANT ALL ON slurm_acct_db.* TO slurm@localhost"
} | mariadbd --defaults-file=$cnf --user=slurm --bootstrap 2>/dev/null
mariadbd --defaults-file=$cnf --user=slurm 2>/dev/null &
db=$!
wait_for [ -S $run/socket ]
# slurmdbd does not start without munged. The key that this one has is not in the image.
install -d -o munge -g munge /run/munge
setpriv --reuid munge --regid munge --clear-groups munged --foreground --force --seed-file /run/munge/seed 2>/dev/null &
munged=$!
wait_for [ -S /run/munge/munge.socket.2 ]
: >$log
MYSQL_UNIX_PORT=$run/socket slurmdbd -D 2>/dev/null &
wait_for grep -q 'slurmdbd version .* started' $log
kill -KILL $!
kill $db $munged
wait $db $munged
rm $log
