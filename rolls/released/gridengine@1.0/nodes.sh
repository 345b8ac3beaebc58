#!/bin/sh
# gridengine-nodes: tells Grid Engine which workers there are, and how many jobs each takes at a
# time. From nodes without jobs of their own people submit. What the owner has changed in the queue
# all.q stays. It may be run again at any time.
#
# VCN_ROOT is for tests.
set -eu
nodes=${VCN_ROOT-}/etc/gridengine/nodes
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
exec 9>"$nodes.lock"
flock -w 40 9

environment() {
	cat >"$tmp/pe" <<-END
		pe_name $1
		slots 99999
		user_lists NONE
		xuser_lists NONE
		start_proc_args NONE
		stop_proc_args NONE
		allocation_rule $2
		control_slaves TRUE
		job_is_first_task TRUE
		urgency_slots min
		accounting_summary TRUE
		qsort_args NONE
	END
	qconf -Ap "$tmp/pe" >/dev/null
}

awk '$2 > 0' "$nodes" >"$tmp/workers"
cut -d ' ' -f 1 "$tmp/workers" | sort >"$tmp/names"
qconf -sel >"$tmp/said" 2>/dev/null || : # it fails if there are none
sort "$tmp/said" >"$tmp/known"
all=$(cut -d ' ' -f 1 "$nodes" | paste -sd ,)
qconf -ah "$all" >/dev/null 2>&1 || : # it fails for those that it knows
qconf -as "$all" >/dev/null 2>&1 || :
printf 'group_name @allhosts\nhostlist %s\n' "$(paste -sd ' ' "$tmp/names" | sed 's/^$/NONE/')" >"$tmp/group"
slots=1$(sed 's/\(.*\) \(.*\)/,[\1=\2]/' "$tmp/workers" | tr -d '\n')
if qconf -sq all.q >/dev/null 2>&1; then
	qconf -Mhgrp "$tmp/group" >/dev/null
	qconf -rattr queue slots "$slots" all.q >/dev/null
else
	qconf -Ahgrp "$tmp/group" >/dev/null
	environment make '$round_robin'
	environment smp '$pe_slots'
	environment mpi '$fill_up'
	environment spread 1
	qconf -ssconf | sed 's/^\(flush_[a-z]*_sec *\).*/\11/' >"$tmp/scheduler"
	qconf -Msconf "$tmp/scheduler" >/dev/null
	qconf -sq | sed -e 's/^qname .*/qname all.q/' -e 's/^hostlist .*/hostlist @allhosts/' \
		-e "s/^slots .*/slots $slots/" -e 's/^pe_list .*/pe_list make smp mpi spread/' \
		-e 's/^load_thresholds .*/load_thresholds NONE/' -e 's/^rerun .*/rerun TRUE/' >"$tmp/queue"
	qconf -Aq "$tmp/queue" >/dev/null
fi
for gone in $(comm -13 "$tmp/names" "$tmp/known"); do
	qconf -de "$gone" >/dev/null || :
	qconf -ds "$gone" >/dev/null 2>&1 || :
	qconf -dh "$gone" >/dev/null 2>&1 || :
done
