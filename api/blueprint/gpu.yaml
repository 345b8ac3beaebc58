# Notebooks and jobs on a worker with GPUs, with NVIDIA's driver and compilers
name: gpu
slot: {start: asap, for: 4h}
frontend: {cpus: 1, memory: 2GiB, disk: 20GiB}    # the shared /home is as large as its disk
workers:    # in devices, replace "gpu" by a pool that vcnctl calendar shows
  - {name: compute, count: 1, cpus: 2, memory: 4GiB, disk: 16GiB, devices: {gpu: 1}}
rolls: [slurm, accounting, python, devel, nvidia, jupyter]

# To have one of these, remove its "#":
#packages: [nvtop]    # more of Debian's software, on every node
#home: {volume: homes}    # files that outlive the cluster; first: vcnctl volume create homes --size 20GiB
