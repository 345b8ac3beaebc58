name: home
version: "1.0"
description: the users' homes, on the frontend, shared by NFSv4
requires: [base, users]
apply:
  "*":
    packages: [nfs-common]
    # NFSv4 needs none of the helpers of its ancestors.
    disable:
      - auth-rpcgss-module.service
      - nfs-blkmap.service
      - nfs-client.target
      - rpc-gssd.service
      - rpc-statd-notify.service
      - rpc-statd.service
      - rpc-svcgssd.service
      - rpc_pipefs.target
      - rpcbind.service
      - rpcbind.socket
      - run-rpc_pipefs.mount
      - var-lib-nfs-rpc_pipefs.mount
  frontend:
    packages: [nfs-kernel-server]
    files:
      - {path: /export, dir: true}
      - {path: /export/home, dir: true}
      - {path: /etc/systemd/system/export-home.mount, source: export-home.mount}
      - {path: /etc/systemd/system/nfs-server.service.d/vcn.conf, source: nfs-server.conf}
      - {path: /etc/nfs.conf.d/vcn.conf, source: nfs.conf}
    seed:
      - {path: /etc/exports, source: exports}
    enable: [export-home.mount, nfs-server.service]
    disable: [fsidd.service, nfs-idmapd.service, nfsdcld.service]
    ready: ["grep -q . /proc/fs/nfs/exports && mountpoint -q /export/home && grep -qx '[1-9][0-9]*' /proc/fs/nfsd/threads"]
  worker:
    files:
      - {path: /etc/systemd/system/vcn-home.service, source: vcn-home.service}
      - {path: /usr/lib/vcn/mount-home, source: mount-home, mode: "0755"}
    enable: [vcn-home.service]
    # systemd waits for the mount, so that nothing has to ask again and again.
    ready: ["systemctl start vcn-home.service && mountpoint -q /home"]
