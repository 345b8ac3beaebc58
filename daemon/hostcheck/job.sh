#!/bin/sh
# job.sh WORKER SINK ARGUMENT...: takes the packed vcn-measure from its input, and runs it as a job on a worker, which
# finds it in the shared home. The frontend takes its traffic at SINK.
set -eu
worker=$1 sink=$2 program=/home/check/vcn-measure
shift 2
if [ -x "$program" ]; then
	cat >/dev/null
else
	gzip -d >"$program"
	chmod 755 "$program"
fi
cd /
job() { timeout 240 setpriv --reuid check --regid check --init-groups srun -Q --mpi=none -J vcn-check -w "$worker" --exclusive --mem=0 "$@"; }
gres=$(sinfo -h -n "$worker" -o %G | sed 's/([^)]*)//g')
if [ "${gres#gpu:}" != "$gres" ] && ! job --gres="$gres" /usr/lib/vcn/slurm-gres seen >&2; then
	echo "the job does not see its devices, $gres" >&2
	exit 1
fi
"$program" sink "$sink" >/dev/null 2>&1 &
trap 'kill $! 2>/dev/null' EXIT
# srun ends with a line of its own, and the first one has the cause.
job --cpu-bind=none "$program" "$@" 2>/run/vcn-check.err || {
	grep -m 1 . /run/vcn-check.err >&2 || echo "the job has not ended in time" >&2
	exit 1
}
