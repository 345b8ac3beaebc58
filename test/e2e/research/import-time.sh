#!/bin/bash
# Prints the seconds of a cold "import numpy" on a worker. The first round lets the emulator translate the code.
cat >import-once <<'END'
for round in 0 1 2 3; do
	for prefix in /usr/local/envs/lab-1 ~/micromamba/envs/own; do
		sync
		echo 3 | sudo tee /proc/sys/vm/drop_caches >/dev/null
		for caches in cold warm; do
			TIMEFORMAT="$round $caches $prefix %R"
			time $prefix/bin/python -c 'import numpy'
		done
	done
done
END
srun -t 20 bash -e import-once 2>import-times
awk '/^[1-3] / { sum[$2 " " $3] += $4 } END { for (what in sum) printf "%s: %.2f s\n", what, sum[what] / 3 }' import-times | sort
