# Workers close together for parallel programs: Open MPI, Slurm and compilers
name: mpi
slot: {start: asap, for: 4h}
frontend: {cpus: 1, memory: 2GiB, disk: 10GiB}    # the shared /home is as large as its disk
workers:
  - {name: compute, count: 2, cpus: 2, memory: 4GiB, disk: 8GiB}    # for speed, add "dedicated: true": whole cores and huge pages
placement: pack
rolls: [slurm, accounting, openmpi, devel, modules]

# To have one of these, remove its "#":
#packages: [libfftw3-mpi-dev]    # more of Debian's software, on every node
#home: {volume: homes}    # files that outlive the cluster; first: vcnctl volume create homes --size 20GiB
