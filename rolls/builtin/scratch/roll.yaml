name: scratch
version: "1.2"
description: /scratch on every node, a fast file system over the disks of the data nodes, or else of all workers
requires: [base]
secrets:
  - {name: key, kind: random, bytes: 32}
apply:
  "*":
    packages: [moosefs-client]
    files:
      - {path: /scratch, dir: true}
      - {path: /etc/mfs/guard.nft, source: guard.nft}
      - {path: /etc/systemd/system/vcn-scratch.service, source: vcn-scratch.service}
      - {path: /usr/lib/vcn/scratch, source: scratch, mode: "0755"}
    seed:
      - {path: /etc/mfs/mfsmount.cfg, source: mfsmount.cfg, mode: "0600"}
    enable: [vcn-scratch.service]
  frontend:
    packages: [moosefs-master]
    files:
      - {path: /var/lib/mfs, dir: true, mode: "0750", owner: "mfs:mfs"}
      - {path: /etc/systemd/system/vcn-scratch-master.service, source: vcn-scratch-master.service}
      - {path: /usr/lib/vcn/scratch-master, source: master, mode: "0755"}
      - {path: /usr/lib/vcn/scheduler.d/scratch.storage, source: leave, mode: "0755"}
    seed:
      - {path: /etc/mfs/mfsmaster.cfg, source: mfsmaster.cfg, mode: "0640", owner: "root:mfs"}
      - {path: /etc/mfs/mfsexports.cfg, source: mfsexports.cfg, mode: "0640", owner: "root:mfs"}
    enable: [vcn-scratch-master.service]
    disable: [moosefs-master.service]
    keep: [/var/lib/mfs]
    ready: ["/usr/lib/vcn/scratch ready {{len (or .DataNodes .Workers)}}"]
  worker: &disk
    packages: [moosefs-chunkserver]
    files:
      - {path: /var/lib/mfs, dir: true, mode: "0750", owner: "mfs:mfs"}
      - {path: /var/lib/mfs/disk, dir: true, mode: "0700", owner: "mfs:mfs"}
      - {path: /etc/systemd/system/vcn-scratch-disk.service, source: vcn-scratch-disk.service}
      - {path: /etc/systemd/system/vcn-scratch-leave.service, source: vcn-scratch-leave.service}
      - {path: /usr/lib/vcn/scratch-disk, source: disk, mode: "0755"}
    seed:
      - {path: /etc/mfs/mfschunkserver.cfg, source: mfschunkserver.cfg, mode: "0640", owner: "root:mfs"}
      - {path: /etc/systemd/system/vcn-scratch-disk.service.d/vcn.conf, source: shares.conf}
      - {path: /etc/systemd/system/vcn-scratch-leave.service.d/vcn.conf, source: shares.conf}
    enable: [vcn-scratch-disk.service, vcn-scratch-leave.service]
    disable: [moosefs-chunkserver.service]
    ready: [/usr/lib/vcn/scratch ready]
  data: *disk
  login:
    ready: [/usr/lib/vcn/scratch ready]
