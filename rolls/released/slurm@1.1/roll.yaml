name: slurm
version: "1.1"
description: the Slurm workload manager, controller on the frontend
requires: [base, users, home]
secrets:
  - {name: munge, kind: random, bytes: 128}
apply:
  "*":
    packages: [munge, slurm-client, slurm-wlm-basic-plugins]
    files:
      - {path: /etc/slurm, dir: true}
      - {path: /var/log/slurm, dir: true, owner: "slurm:slurm"}
    seed:
      - {path: /etc/munge/munge.key, secret: munge, mode: "0400", owner: "munge:munge"}
      - {path: /etc/slurm/slurm.conf, source: slurm.conf, live: true}
    enable: [munge.service]
  frontend:
    packages: [slurmctld]
    files:
      - {path: /var/lib/slurm/slurmctld, dir: true, mode: "0700", owner: "slurm:slurm"}
      - {path: /usr/lib/vcn/slurm-ready, source: slurm-ready, mode: "0755"}
      - {path: /usr/lib/vcn/slurm-reload, source: slurm-reload, mode: "0755"}
      - {path: /usr/lib/vcn/scheduler.d/slurm, source: scheduler, mode: "0755"}
    enable: [slurmctld.service]
    reload: [/usr/lib/vcn/slurm-reload]
    ready: ['/usr/lib/vcn/slurm-ready {{len .Workers}} {{with .Users}}{{(index . 0).Name}}{{else}}nobody{{end}}']
  worker:
    packages: [slurmd]
    files:
      - {path: /var/spool/slurmd, dir: true}
      - {path: /etc/systemd/system/slurmd.service.d/vcn.conf, source: slurmd.conf}
      - {path: /usr/lib/vcn/slurm-ready, source: slurmd-ready, mode: "0755"}
    enable: [slurmd.service]
    reload: [systemctl restart slurmd.service]
    ready: ["/usr/lib/vcn/slurm-ready"]
