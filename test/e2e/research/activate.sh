#!/bin/bash
# Job scripts from other clusters activate the account's environment, and a shared one.
# shellcheck disable=SC2016 # jobs expand these
export SBATCH_TIMELIMIT=20
sbatch --wait --export=NONE <<'JOB'
#!/bin/bash
set -euo pipefail
own=~/micromamba/envs/own/bin/python lab=/home/.apps/envs/lab-1/bin/python
(conda activate own && [ "$(which python)" = $own ])
(mamba activate lab && [ "$(which python)" = $lab ] && mamba deactivate && [ -z "${PYTHONUSERBASE-}" ])
(source activate lab/1 && [ "$(which python)" = $lab ])
(eval "$(conda shell.bash hook)" && conda activate own && [ "$(which python)" = $own ])
(source "$(conda info --base)/etc/profile.d/conda.sh" && conda activate lab && [ "$(which python)" = $lab ])
[ "$(conda run --no-capture-output -n lab which python)" = $lab ]
JOB
sbatch --wait --wrap 'source activate own && [ "$(which python)" = ~/micromamba/envs/own/bin/python ]'
