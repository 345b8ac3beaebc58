name: rendering
title: Rendering of the trailer
project: studio
slot: {start: 2030-12-01T09:00, latest: 2030-12-01T18:00, for: 30d, zone: Europe/Berlin}
frontend: {cpus: 2, memory: 4GiB, disk: 240GiB, limits: {iops: 20000, diskRate: 500MiB, netRate: 1GiB}}
workers:
  - {name: compute, count: 100, cpus: 4, memory: 8GiB, disk: 40GiB, appliance: worker, boot: network, disks: local}
  - {name: bigmem, count: 2, cpus: 8, memory: 64GiB}
minWorkers: 95
placement: pack
storage: fast
homeStorage: ceph
os: debian-13
rolls: [slurm]
packages: [gfortran, python3-numpy]
home: 200GiB
homeQuota: 20GiB
homeSnapshots: {every: 6h, keep: 8}
homeBackups: {every: 1d, keep: 30}
scratch: {size: 200GiB, over: 4}
volumes: [{name: results, mount: /data, readOnly: true}]
keepPaths: [/var/spool/cron, /etc/sudoers.d]
expose: [443/tcp, 60000-60010/udp]
reach: [192.0.2.7:27000]
reachFrom: [198.51.100.0/24]
shares: [{name: genomes, mount: /mnt/genomes}]
keepAddress: true
users:
  - name: alice
    keys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFww42rnJFnxFvwLTcBP342e4VxcULtOxmbzAdazSWkf alice@studio]
    admin: true
    link: true
    member: p-5d41402abc4b2a76b9719d911017c592
    ownKeys: true
    person: {name: Alice Adler, login: alice, mail: alice@example.org, number: "4101"}
  - name: ben
allMembers: true
atEnd: {action: park, grace: 10m, parkFor: 30d, warn: [1d, 1h], keepHomes: trailer}
notify: {webhook: "https://chat.example.org/hooks/1", mail: alice@example.org}
run: {command: [sbatch, job.sh], user: alice, dir: trailer, fetch: [out], upload: scene-7, variables: true, ignoreFailedJobs: true}
