#!/bin/sh
# Counts the primes below 40 000 in four jobs.
#SBATCH --array=0-3
#SBATCH --time=10
set -eu
first=$((SLURM_ARRAY_TASK_ID * 10000))
last=$((first + 9999))
count=$(seq $first $last | factor | grep -c ': [0-9]*$')
mkdir -p out
echo "$count primes from $first to $last, counted on $(hostname)" >"out/$SLURM_ARRAY_TASK_ID.txt"
