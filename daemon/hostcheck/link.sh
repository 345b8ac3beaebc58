#!/bin/sh
# link.sh FROM TO PROGRAM STREAMS ADDRESS: runs vcn-measure as one job on two workers. TO answers at ADDRESS.
set -eu
from=$1 to=$2
shift 2
cd /
# shellcheck disable=SC2016 # the task's own shell expands these
task='if [ "$SLURMD_NODENAME" = "$0" ]; then exec "$1" link "$2" "$3"; else exec "$1" answer "$2" "$3"; fi'
# srun ends with a line of its own, and the first one has the cause.
timeout 90 setpriv --reuid check --regid check --init-groups srun -Q --mpi=none -J vcn-check -N 2 -w "$from,$to" \
	--exclusive --mem=0 --cpu-bind=none --kill-on-bad-exit /bin/sh -c "$task" "$from" "$@" 2>/run/vcn-check.err || {
	grep -m 1 . /run/vcn-check.err >&2 || echo "the job has not ended in time" >&2
	exit 1
}
