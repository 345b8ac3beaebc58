#!/bin/sh
# sh -s LAST-CALL "START END WORKERS"...: prints the lines of jobqueue.Workers, and then "complete". After that it
# tells Slurm of the downtimes. Times are in seconds, and WORKERS is a list of names or ALL.
#
# sh -s edits: only brings the copy of an edited slurm.conf up to date.
#
# It has to work with each released version of the roll slurm, and with Slurm 22.05 and later.
#
# VCN_ROOT is for tests.
set -u
export LC_ALL=C TZ=UTC SLURM_TIME_FORMAT=%s SLURM_BITSTR_LEN=0
root=${VCN_ROOT-}
hooks=$root/usr/lib/vcn/scheduler.d
# job_submit.lua reads this file. It exists as long as Slurm may have something of a downtime.
announced=$root/var/lib/slurm/slurmctld/vcn-downtimes
conf=$root/etc/slurm/slurm.conf
edited=$root/var/lib/slurm/slurmctld/vcn-edited.conf
# job_submit.lua gives the first comment to jobs without a time limit.
unlimited='runs until the slot ends'
shortened="$unlimited, shortened"

slurm() { timeout 30 "$@"; }

# report_workers calls a worker down that slurm-leave has drained. It must get no job while it powers off, and lifts
# that drain itself when it boots.
report_workers() {
	nodes=$(slurm sinfo -h -a -O 'NodeList:|,StateComplete:|,Reason:|') || return
	running=$(slurm squeue -h -a -t RUNNING,SUSPENDED -O 'NodeList:|,EndTime:|') || return
	printf '%s\n' "$nodes" | awk -F '|' '
	{
		state = "+" tolower($2) "+"
		reason = substr($0, length($1 $2) + 3)
		sub(/[|]$/, "", reason)
		drained = state ~ /[+](drain|fail)[*]?[+]/
		ours = index(reason, "vcn: ") == 1
	}
	drained && !ours { print "drained", $1, reason; next }
	state ~ /[+]down[*]?[+]/ || drained && reason == "vcn: powered off" { print "down", $1, reason; next }
	state ~ /[*]|[+]not_responding[+]/ { print "down", $1, "Not responding"; next }
	drained { print "leftover", $1, reason }'
	printf '%s\n' "$running" | awk -F '|' '
	$1 != "" { end = $2 ~ /^[0-9]+$/ ? $2 : "9999999999"; if (end + 0 > until[$1] + 0) until[$1] = end }
	END { for (nodes in until) print "until", until[nodes], nodes }'
}

# is_edited succeeds if slurm.conf is not as vcn has written it.
is_edited() {
	read -r written 2>/dev/null <"$root/var/lib/vcn/written/etc/slurm/slurm.conf" || return
	digest=$(sha256sum <"$conf") && [ "${digest%% *}" != "$written" ]
}

# copy_edits keeps an edited slurm.conf where a renewal of the frontend takes it along. The owner's includes would stay
# behind, so the copy has their text. slurm-settings reads it on the new disk.
copy_edits() {
	text=$(awk -v root="$root" '
	tolower($1) != "include" { print; next }
	$2 ~ "^/etc/slurm/(accounting|job-ids|merged|mpi|slot|temporary)[.]conf$" { next }
	{ name = root ($2 ~ "^/" ? "" : "/etc/slurm/") $2; while ((getline line <name) > 0) print line }' "$conf") || return
	[ "$text" = "$(cat "$edited" 2>/dev/null)" ] || printf '%s\n' "$text" >"$edited"
}

# update_copy makes the copy match slurm.conf. A file without edits has no copy.
update_copy() {
	if is_edited; then copy_edits; else rm -f "$edited"; fi
}

# report_settings prints what the owner should know of Slurm's settings. Up to version 1.6 the roll has no local.conf,
# and slurm.conf changes with the workers.
report_settings() {
	notice=$(cat "$root/run/vcn-slurm-settings/notice" 2>/dev/null)
	upgrade='With the roll slurm 1.7, settings in /etc/slurm/local.conf stay'
	update_copy
	if is_edited; then
		if [ -e "$root/usr/lib/vcn/slurm-settings" ]; then
			notice="${notice:+$notice; }/etc/slurm/slurm.conf is edited; move your settings to local.conf, which is checked and reaches all nodes"
		else
			notice="/etc/slurm/slurm.conf is edited, and vcn replaces it when a worker comes or goes. $upgrade"
		fi
	elif [ -e "$conf.vcn-saved" ]; then
		notice="vcn has replaced your /etc/slurm/slurm.conf, and has kept it as slurm.conf.vcn-saved. $upgrade"
	fi
	[ -z "$notice" ] || echo "notice $notice"
}

# reserve makes a reservation for each downtime. It makes the new ones before it deletes the old.
reserve() {
	all=$(slurm scontrol -o show reservations) || return
	have=$(echo "$all" | sed -n 's/^ReservationName=\(vcn-down-[^ ]*\) .*/\1/p')
	known=$(slurm sinfo -h -a -o %N) || return
	want=' '
	for downtime; do
		read -r start end workers <<-END
			$downtime
		END
		sum=$(echo "$end $workers $known" | cksum)
		name=vcn-down-$start-${sum%% *}
		want="$want$name "
		! echo "$have" | grep -qxF "$name" || continue
		if [ "$workers" = ALL ]; then workers=$known; else workers=$(slurm sinfo -h -a -n "$workers" -o %N) || return; fi
		[ -n "$workers" ] || continue
		from=now
		[ "$start" -le "$now" ] || from=$(date -d "@$start" +%FT%T)
		slurm scontrol create reservation ReservationName="$name" StartTime="$from" EndTime="$(date -d "@$end" +%FT%T)" \
			Nodes="$workers" Users=root Flags=MAINT,IGNORE_JOBS,OVERLAP >/dev/null || return
	done
	for name in $have; do
		case $want in *" $name "*) ;; *) slurm scontrol delete ReservationName="$name" || return ;; esac
	done
}

# limit_changes prints "MINUTES shortened|whole JOBS" for the jobs without a time limit whose limit is to change.
#
# Slurm gives such a job the rest of the slot, and would keep it waiting until after a downtime that is weeks away. So
# while it waits it has a limit that ends before the next downtime. Once it runs it gets the rest of the slot.
limit_changes() {
	printf '%s\n' "$jobs" | awk -F '|' -v unlimited="$unlimited" -v shortened="$shortened" \
		-v now="$now" -v slot_end="$slot_end" -v horizon="$horizon" -v fitting="$fitting" '
	function minutes(limit,   days, part, n) {
		if (limit !~ /^[0-9]/) return 1e9
		if (split(limit, part, "-") == 2) { days = part[1]; limit = part[2] }
		n = split(limit, part, ":")
		return days * 1440 + (n == 3 ? part[1] * 60 + part[2] : part[1])
	}
	# plain rewrites the waiting tasks of an array, as in 7_[3-9:2%4], so that scontrol takes them.
	function plain(job,   part, range, i) {
		if (split(job, part, /[][%]/) == 1) return job
		if (split(part[2], range, /[-:]/) == 3 && part[2] ~ /:/) {
			part[2] = range[1]
			for (i = range[1] + range[3]; i <= range[2]; i += range[3]) part[2] = part[2] "," i
		}
		return part[1] "[" part[2] "]"
	}
	function change(to, how,   key) {
		key = (to > 1 ? to : 1) " " how
		batch[key] = batch[key] (count[key]++ ? "," : "") plain($2)
		if (count[key] == 100) { print key, batch[key]; delete batch[key]; delete count[key] }
	}
	$5 == shortened && $1 != "PD" { change(int((slot_end - $4) / 60), "whole"); next }
	$1 != "PD" { next }
	# A limit of less than the rest of the slot is one that a person or a partition has set.
	$5 == shortened || $5 == unlimited && horizon < slot_end && minutes($3) >= (slot_end - now) / 60 - 5 {
		limit = minutes($3) * 60
		if (now + limit > (horizon + fitting) / 2 || limit < (fitting - now) / 2) change(int((fitting - now) / 60), "shortened")
	}
	END { for (key in batch) print key, batch[key] }'
}

adjust_limits() {
	jobs=$(slurm squeue -h -a -t PENDING,RUNNING,SUSPENDED -O 'StateCompact:|,JobArrayID:|,TimeLimit:|,StartTime:|,admin_comment:|') || return
	# A job that has ended meanwhile is no failure. Each other change that fails is tried again next time.
	limit_changes | while read -r minutes how ids; do
		comment=$unlimited
		[ "$how" = whole ] || comment=$shortened
		slurm scontrol update JobId="$ids" TimeLimit="$minutes" AdminComment="$comment"
	done
}

follow_downtimes() {
	[ $# -gt 0 ] || [ -e "$announced" ] || return 0
	# Where jobs without a limit are not marked, a reservation would hold all of them back.
	grep -qs "$unlimited" "$root/etc/slurm/job_submit.lua" || set --
	read -r slot_end <"$root/etc/slurm/slot-end" || return 0
	exec 9>"$root/var/lib/vcn/slurm-slot-end.lock" # slurm-slot changes limits, too
	flock -w 30 9 || return
	now=$(date +%s)
	horizon=$slot_end
	for downtime; do
		start=${downtime%% *}
		if [ "$start" -gt $((now + last_call)) ] && [ "$start" -lt "$horizon" ]; then horizon=$start; fi
	done
	fitting=$((now + (horizon - now) * 9 / 10)) # the margin lets a waiting job keep its limit for a while
	{
		[ "$horizon" = "$slot_end" ] || echo "fitting $fitting"
		for downtime; do echo "down $downtime"; done
	} >"$announced.new" && chmod 644 "$announced.new" && mv "$announced.new" "$announced" || return
	reserve "$@" || return
	adjust_limits || return
	case $jobs in *"$shortened"*) ;; *) [ $# -gt 0 ] || rm "$announced" ;; esac
}

main() {
	if [ "$1" = edits ]; then
		update_copy
		return
	fi
	last_call=$1
	shift
	for hook in "$hooks"/*; do
		case $hook in */slurm | *.storage) ;; *) [ ! -x "$hook" ] || echo unchecked ;; esac
	done
	[ ! -x "$hooks/slurm" ] || report_settings
	if [ ! -x "$hooks/slurm" ]; then
		echo complete
	elif report_workers; then
		echo complete
		follow_downtimes "$@" >&2
	else
		printf 'silent\ncomplete\n'
	fi
}

main "$@" </dev/null # the shell reads this script from its input
