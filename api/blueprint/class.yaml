# A class on small nodes: Python, Slurm, compilers and editors
name: class
slot: {start: asap, for: 4h}
frontend: {cpus: 1, memory: 1GiB, disk: 10GiB}    # the shared /home is as large as its disk
workers:
  - {name: compute, count: 2, cpus: 1, memory: 1GiB, disk: 4GiB}
rolls: [slurm, accounting, python, devel]

# To have one of these, remove its "#":
#packages: [r-base-core]      # more of Debian's software, on every node
#home: {volume: course}       # homework that is there next week; first: vcnctl volume create course --size 20GiB
