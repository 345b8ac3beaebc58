#!/bin/bash
# One account's array does not hold up another account's job.
array=$(sbatch --parsable --array=1-1000 -t 5 -o /dev/null --wrap 'sleep 5')
trap 'scancel "$array"' EXIT
sudo -iu bob timeout 600 sbatch --wait -t 5 -o /dev/null --wrap true
[ "$(squeue --noheader --array --jobs "$array" | wc -l)" -gt 950 ]
