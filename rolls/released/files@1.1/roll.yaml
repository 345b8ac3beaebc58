name: files
version: "1.1"
description: files and directories that the frontend keeps the same on all nodes
requires: [base, users]
apply:
  "*":
    files:
      - {path: /etc/ssh/sshd_config.d/files.conf, source: sshd.conf}
      - {path: /usr/lib/vcn/files-describe, source: describe}
      - {path: /usr/lib/vcn/files-ssh, source: ssh.conf}
    seed:
      - {path: /etc/ssh/authorized_keys.d/root, source: root.keys, live: true}
  frontend:
    packages: [inotify-tools]
    files:
      - {path: /usr/sbin/vcn-files, source: vcn-files, mode: "0755"}
      - {path: /usr/lib/vcn/keep.d/files, source: kept, mode: "0755"}
      - {path: /etc/vcn/files.list, source: files.list}
      - {path: /etc/systemd/system/vcn-files.service, source: vcn-files.service}
      - {path: /etc/systemd/system/vcn-files.path, source: vcn-files.path}
    seed:
      - {path: /etc/vcn/files.nodes, source: nodes, live: true}
    enable: [vcn-files.path]
    keep: [/etc/vcn/files.list, /var/lib/vcn/files]
  worker: &node
    files:
      - {path: /usr/lib/vcn/files-take, source: take, mode: "0755"}
    # At each boot: files may have changed while the node was off.
    ready: [/usr/lib/vcn/files-take pull]
  login: *node
  data: *node
