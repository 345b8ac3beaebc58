#!/bin/bash
cd "$(mktemp -d -p .)" || exit
cat >Snakefile <<'END'
rule bad:
    input: "good.txt"
    output: "bad.txt"
    shell: "exit 3"

rule good:
    output: "good.txt"
    shell: "hostname >{output}"
END
if snakemake --slurm --jobs 2 --latency-wait 60 --default-resources slurm_account=users runtime=20 mem_mb=500 >log 2>&1; then exit 1; fi
cat log >&2
grep compute-0 good.txt
grep 'Error in rule bad' log
grep "SLURM status is: 'FAILED'" log
