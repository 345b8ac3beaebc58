# A render or MPI farm: Slurm with accounting, Open MPI, compilers and modules
name: farm
slot: {start: asap, for: 8h}
frontend: {cpus: 2, memory: 2GiB, disk: 20GiB}    # the shared /home is as large as its disk
workers:
  - {name: compute, count: 4, cpus: 2, memory: 2GiB, disk: 8GiB}
rolls: [slurm, accounting, openmpi, devel, modules]

# To have one of these, remove its "#":
#packages: [ffmpeg]                          # more of Debian's software, on every node
#home: {volume: homes}                       # for long work: homes that outlive new software; first: vcnctl volume create homes --size 50GiB
#volumes: [{name: results, mount: /data}]    # files that outlive the cluster; first: vcnctl volume create results --size 50GiB
#atEnd: {action: park}                       # keep the disks at the end; later: vcnctl resume farm --for 8h
