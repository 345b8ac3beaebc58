# A Slurm queue whose workers start when jobs wait, and stop when they are idle
name: autoscaling
slot: {start: asap, for: 1d}
frontend: {cpus: 1, memory: 2GiB, disk: 10GiB}    # the shared /home is as large as its disk
workers:
  - {name: compute, count: 0, upTo: 8, cpus: 2, memory: 4GiB, disk: 8GiB}
rolls: [slurm, accounting, python, devel]

# To have one of these, remove its "#":
#packages: [r-base-core]    # more of Debian's software, on every node
#home: {volume: homes}    # files that outlive the cluster; first: vcnctl volume create homes --size 20GiB
