name: solver
slot: {start: asap, for: 8h}
frontend: {disk: 10GiB}
workers: [{count: 4, disk: 10GiB}]
image: rocky-9
userData: |
  #cloud-config
  packages: [openmpi]
allMembers: true
