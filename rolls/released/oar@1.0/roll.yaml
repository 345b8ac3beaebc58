name: oar
version: "1.0"
description: the OAR scheduler, with its server on the frontend
requires: [base, home, users]
conflicts: [slurm, gridengine]
secrets:
  - {name: key, kind: ssh-ed25519} # with which the server reaches the workers
apply:
  frontend:
    packages: [oar-server, oar-server-pgsql, oar-user, oar-user-pgsql, postgresql-15]
    files:
      - {path: /etc/oar/oar.conf, source: oar.conf, mode: "0600", owner: "oar:root"}
      - {path: /etc/systemd/system/oar-server.service, source: oar-server.service}
      - {path: /etc/systemd/system/vcn-oar-db.service, source: vcn-oar-db.service}
      - {path: /usr/lib/vcn/oar-nodes, source: nodes.sh, mode: "0755"}
      - {path: /usr/lib/vcn/oar-ready, source: server-ready, mode: "0755"}
      - {path: /usr/lib/vcn/oar-sql, source: sql.sh, mode: "0755"}
      - {path: /usr/lib/vcn/scheduler.d/oar, source: scheduler, mode: "0755"}
    seed:
      - {path: /etc/oar/nodes, source: nodes, live: true}
      - {path: /etc/oar/slot-end, source: slot-end, live: true}
      - {path: /var/lib/oar/.ssh/id_ed25519, secret: key, mode: "0600", owner: "oar:oar"}
    scripts: [tables.sh]
    enable: [oar-server.service]
    disable: [postgresql.service]
    reload: [/usr/lib/vcn/oar-nodes]
    ready: ['/usr/lib/vcn/oar-ready {{len .Workers}} {{with .Users}}{{(index . 0).Name}}{{end}}']
  worker:
    packages: [oar-node]
    files:
      - {path: /etc/oar/sshd_config, source: sshd_config}
      - {path: /etc/systemd/system/oar-node.service, source: oar-node.service}
    seed:
      - {path: /var/lib/oar/.ssh/authorized_keys, source: authorized_keys, mode: "0600", owner: "oar:oar"}
    scripts: [hostkey.sh]
    enable: [oar-node.service]
    ready: ['systemctl -q is-active oar-node.service || { echo "the server of OAR cannot start jobs here yet"; exit 1; }']
  login:
    files:
      - {path: /usr/lib/vcn/oar-elsewhere, source: elsewhere.sh, mode: "0755"}
    scripts: [commands.sh]
    ready: ['systemctl -q is-active vcn-home.service || { echo "waiting for the homes"; exit 1; }']
