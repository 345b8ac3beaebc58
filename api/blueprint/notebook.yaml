# Jupyter with Python, a terminal and your files, on one machine
name: notebook
slot: {start: asap, for: 4h}
frontend: {cpus: 2, memory: 4GiB, disk: 10GiB}    # notebooks run here
workers:    # one starts only while a job of Slurm waits
  - {name: compute, count: 0, upTo: 1, cpus: 1, memory: 1GiB, disk: 4GiB}
rolls: [slurm, accounting, python, devel, jupyter]

# To have one of these, remove its "#":
#packages: [python3-sklearn]    # more of Debian's software, on every node
#home: {volume: homes}    # files that outlive the cluster; first: vcnctl volume create homes --size 20GiB
