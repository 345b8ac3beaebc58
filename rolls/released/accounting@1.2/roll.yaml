name: accounting
version: "1.2"
description: a record of all jobs of Slurm, for sacct and sreport, and mail about jobs
requires: [base, slurm]
apply:
  "*":
    seed:
      - {path: /etc/slurm/accounting.conf, source: accounting.conf}
  frontend:
    packages: [bsd-mailx, dma, mariadb-server-core, slurmdbd]
    files:
      - {path: /etc/slurm/accounting-db.cnf, source: db.cnf}
      - {path: /etc/slurm/slurmdbd.conf, source: slurmdbd.conf, mode: "0600", owner: "slurm:slurm"}
      - {path: /etc/systemd/system/vcn-slurm-db.service, source: vcn-slurm-db.service}
      - {path: /etc/systemd/system/slurmdbd.service.d/vcn.conf, source: slurmdbd.service.conf}
      - {path: /etc/systemd/system/slurmctld.service.d/vcn-accounting.conf, source: slurmctld.service.conf}
    seed:
      - {path: /etc/mailname, source: mailname}
    scripts: [tables.sh]
    enable: [slurmdbd.service]
    keep: [/var/lib/slurm/accounting]
    ready: ["sacct -n >/dev/null"]
