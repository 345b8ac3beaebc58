name: accounting
version: "1.4"
description: a record of all jobs of Slurm, for sacct, seff and workflow programs; fair shares of the queue; mail about jobs
requires: [base, slurm]
apply:
  "*":
    seed:
      - {path: /etc/slurm/accounting.conf, source: accounting.conf}
  frontend:
    packages: [bsd-mailx, dma, mariadb-server-core, slurmdbd]
    abilities: [slurm-users]
    files:
      - {path: /etc/slurm/accounting-db.cnf, source: db.cnf}
      - {path: /etc/slurm/slurmdbd.conf, source: slurmdbd.conf, mode: "0600", owner: "slurm:slurm"}
      - {path: /etc/systemd/system/vcn-slurm-db.service, source: vcn-slurm-db.service}
      - {path: /etc/systemd/system/slurmdbd.service.d/vcn.conf, source: slurmdbd.service.conf}
      - {path: /etc/systemd/system/slurmctld.service.d/vcn-accounting.conf, source: slurmctld.service.conf}
      - {path: /etc/systemd/system/vcn-slurm-users.service, source: vcn-slurm-users.service}
    seed:
      - {path: /etc/mailname, source: mailname}
      # A change of this file runs the reload command.
      - {path: /etc/slurm/users, source: users, live: true}
    scripts: [tables.sh]
    enable: [slurmdbd.service, vcn-slurm-users.service]
    keep: [/var/lib/slurm/accounting]
    # The service tries again by itself. A database that is down must not hold up a change of accounts.
    reload: ["timeout 20 systemctl restart vcn-slurm-users.service || :"]
    ready: ["sacct -n >/dev/null", "timeout 60 systemctl start vcn-slurm-users.service || :"]
