# A group's own Slurm for a year, whose jobs use the site's idle servers
name: standing-queue
slot: {start: asap, for: 1y}
frontend: {cpus: 1, memory: 2GiB, disk: 20GiB}    # only this is booked all year; the shared /home is as large as its disk
workers:
  - {name: compute, count: 0, upTo: 32, cpus: 2, memory: 4GiB, disk: 8GiB}    # they start when jobs wait
rolls: [slurm, accounting, python, devel]

# To have one of these, remove its "#":
#packages: [r-base-core]    # more of Debian's software, on every node
#home: {volume: homes}    # files that outlive the cluster; first: vcnctl volume create homes --size 200GiB
