#!/bin/sh
# oar-nodes: tells OAR which workers there are, how many cores each has, and when the cluster's slot
# ends: a job that takes longer waits until the slot is extended, or until the cluster comes back after
# it was parked. Resources of other types are the owner's. It may be run again at any time.
#
# VCN_ROOT is for tests.
set -eu
etc=${VCN_ROOT-}/etc/oar
read -r end <"$etc/slot-end" || end=2147483647
{
	echo "CREATE TEMP TABLE worker (name text, cores int) ON COMMIT DROP;"
	awk '{ printf "INSERT INTO worker VALUES ('\''%s'\'', %d);\n", $1, $2 }' "$etc/nodes"
	cat <<-END
		-- A new one gets jobs once it has answered.
		WITH new AS (
			INSERT INTO resources (network_address, cpuset, state, state_num, finaud_decision)
			SELECT name, core, 'Suspected', 3, 'YES' FROM worker, generate_series(0, cores - 1) core
			WHERE NOT EXISTS (SELECT FROM resources WHERE type = 'default' AND network_address = name AND cpuset = core::text)
			ORDER BY name, core RETURNING resource_id)
		INSERT INTO resource_logs (resource_id, attribute, value, date_start)
			SELECT resource_id, 'state', 'Suspected', extract(epoch FROM now()) FROM new;
		DELETE FROM resources WHERE type = 'default'
			AND NOT EXISTS (SELECT FROM worker WHERE name = network_address AND cpuset IN (SELECT generate_series(0, cores - 1)::text));
		UPDATE resources SET available_upto = $end WHERE type = 'default' AND available_upto <> $end;
	END
} | "${VCN_ROOT-}/usr/lib/vcn/oar-sql"
