name: home
version: "1.5"
description: the users' homes and the data volumes, on the frontend, shared by NFSv4
requires: [base, users]
apply:
  "*":
    packages: [acl, nfs-common]
    files:
      - {path: /usr/lib/vcn/follow-volumes, source: follow-volumes, mode: "0755"}
    seed:
      - {path: /etc/vcn/volumes, source: volumes.list, live: true}
      - {path: /etc/vcn/volume-sizes, source: sizes.list, live: true}
    scripts: [local-ids.sh]
    reload: ['/usr/lib/vcn/follow-volumes {{if eq .Node.Role "frontend"}}frontend{{else}}client{{end}}']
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
    abilities: [owners]
    packages: [dmsetup, nfs-kernel-server, quota]
    files:
      - {path: /etc/systemd/system/vcn-volumes.service, source: vcn-volumes.service}
      - {path: /usr/lib/vcn/volumes, source: volumes, mode: "0755"}
      - {path: /usr/lib/vcn/mount-read-only, source: mount-read-only, mode: "0755"}
      - {path: /usr/lib/vcn/quota, source: quota, mode: "0755"}
      - {path: /etc/systemd/system/nfsdcld.service, source: nfsdcld.service}
    seed:
      - {path: /etc/nfs.conf.d/vcn.conf, source: nfs.conf}
      - {path: /etc/vcn/absent-users, source: absent-users, mode: "0600", live: true}
      - {path: /etc/vcn/quota, source: quota.list, live: true}
      - {path: /etc/exports, source: exports, live: true}
      - {path: /etc/systemd/system/nfs-server.service.d/vcn.conf, source: nfs-server.conf}
    scripts: [fsidd.sh]
    enable: [vcn-volumes.service, nfs-server.service]
    disable: [fsidd.service, nfs-idmapd.service, quota.service, quotarpc.service]
    reload: [/usr/lib/vcn/quota]
    keep: [/var/lib/nfs/nfsdcld]
    ready:
      - "{ [ ! -s /etc/vcn/volumes ] || /usr/lib/vcn/volumes ready; } && read -r threads </proc/fs/nfsd/threads && [ $threads -gt 0 ]"
      - "[ ! -s /etc/vcn/quota ] && [ ! -s /home/.vcn/quota ] || /usr/lib/vcn/quota"
  worker: &client
    files:
      - {path: /etc/systemd/system/vcn-home.service, source: vcn-home.service}
      - {path: /usr/lib/vcn/mount-home, source: mount-home, mode: "0755"}
      - {path: /usr/local/bin/quota, source: quota-client, mode: "0755"}
    seed:
      - {path: /etc/nfsmount.conf.d/vcn.conf, source: nfsmount.conf}
      - {path: /etc/nfs.conf.d/vcn.conf, source: read-ahead.conf}
    enable: [vcn-home.service]
    # systemd waits for the mount, so that nothing has to ask again and again.
    ready: [systemctl start vcn-home.service]
  login: *client
  data: *client
