#!/bin/bash
# shellcheck disable=SC2016 # jobs expand these
export SLURM_TIMELIMIT=10 SBATCH_TIMELIMIT=10

# Temporary files and programs behind ssh go with their job. A person's login is no part of one.
srun sh -ec 'touch /tmp/left /var/tmp/left /dev/shm/left; ssh $SLURMD_NODENAME "cat /tmp/left && grep slurm /proc/self/cgroup && { sleep 4242 >/dev/null 2>&1 & }"'
srun sh -c '! { find /tmp /var/tmp /dev/shm -name left; pgrep -fx "sleep 4242"; } | grep .'
srun sh -c 'ssh frontend ssh $SLURMD_NODENAME cat /proc/self/cgroup' | grep -v slurm
[ "$(ulimit -Su 500 && srun bash -c 'ulimit -u')" -gt 500 ]
srun which curl wget unzip

# sbatch says nothing but the number, whatever a script from another cluster asks for.
sbatch --wait --account=other --mail-type=FAIL --output=wrapped --wrap 'module load lab && which python' >said 2>&1
[[ $(<said) =~ ^Submitted\ batch\ job\ ([0-9]+)$ ]]
job=${BASH_REMATCH[1]}
printf '#!/bin/bash\nset -eu\nmodule load lab\nwhich python\n' | sbatch --wait --export=NONE --output=bare
grep /home/.apps/envs/lab-1/bin/python wrapped
grep /home/.apps/envs/lab-1/bin/python bare
seff "$job" | tee /dev/stderr | grep -A9 'State: COMPLETED (exit code 0)' | grep 'Memory Efficiency'
