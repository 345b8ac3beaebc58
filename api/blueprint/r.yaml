# Jupyter with R and ggplot2, where you install the packages that you need
name: r
slot: {start: asap, for: 4h}
frontend: {cpus: 2, memory: 4GiB, disk: 10GiB}    # notebooks run here
workers:    # one starts only while a job of Slurm waits
  - {name: compute, count: 0, upTo: 1, cpus: 1, memory: 2GiB, disk: 8GiB}
rolls: [slurm, accounting, python, devel, jupyter, r]

# To have one of these, remove its "#":
#packages: [r-bioc-deseq2]    # more of Debian's software, on every node
#home: {volume: homes}    # files that outlive the cluster; first: vcnctl volume create homes --size 20GiB
