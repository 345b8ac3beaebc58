name: containers
version: "1.0"
description: Podman, with which every account runs containers, also in jobs
requires: [base, home, users]
apply:
  "*":
    packages: [aardvark-dns, catatonit, crun, iptables, netavark, podman, slirp4netns, uidmap]
    files:
      - {path: /etc/containers/containers.conf, source: containers.conf}
      - {path: /etc/containers/storage.conf, source: storage.conf}
      - {path: /etc/containers/registries.conf.d/vcn.conf, source: registries.conf}
      # Podman covers its parent for containers with networks of their own, if it is not there.
      - {path: /var/lib/cni, dir: true}
      - {path: /usr/local/bin/podman, source: podman, mode: "0755"}
      - {path: /usr/lib/vcn/containers-ready, source: containers-ready, mode: "0755"}
    seed:
      - {path: /etc/subuid, source: subids, live: true}
      - {path: /etc/subgid, source: subids, live: true}
      - {path: /etc/tmpfiles.d/vcn-containers.conf, source: tmpfiles, live: true}
    # Containers that root starts at boot, and Docker's API for root.
    disable: [podman-auto-update.service, podman-auto-update.timer, podman-restart.service, podman.service, podman.socket]
    reload: [systemd-tmpfiles --create /etc/tmpfiles.d/vcn-containers.conf]
    ready: ['/usr/lib/vcn/containers-ready {{with .Users}}{{(index . 0).Name}}{{end}}']
