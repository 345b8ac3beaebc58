name: htcondor
version: "1.0"
description: the HTCondor scheduler, with its central manager and its queue on the frontend
systems: [debian-13]
requires: [base, home, users]
conflicts: [gridengine, oar, slurm]
secrets:
  - {name: pool, kind: random, bytes: 32}   # by which the daemons know each other
  - {name: munge, kind: random, bytes: 128} # by which the queue knows people on login nodes
apply:
  frontend:
    packages: [condor, munge]
    files:
      - {path: /etc/condor/config.d/10-pool.config, source: pool.config}
      - {path: /etc/condor/config.d/20-frontend.config, source: frontend.config}
      - {path: /etc/systemd/system/condor.service.d/vcn.conf, source: condor.conf}
      - {path: /usr/lib/vcn/htcondor-ready, source: frontend-ready, mode: "0755"}
      - {path: /usr/lib/vcn/htcondor-reload, source: reload, mode: "0755"}
      - {path: /usr/lib/vcn/scheduler.d/htcondor, source: scheduler, mode: "0755"}
    seed:
      - {path: /etc/condor/passwords.d/POOL, source: pool-password, mode: "0600"}
      - {path: /etc/munge/munge.key, secret: munge, mode: "0400", owner: "munge:munge"}
      - {path: /etc/condor/config.d/30-cluster.config, source: cluster.config, live: true}
      - {path: /etc/condor/gone, source: gone, live: true}
    scripts: [prepare.sh]
    enable: [condor.service, munge.service]
    keep: [/var/spool/condor]
    reload: [/usr/lib/vcn/htcondor-reload]
    ready: ['/usr/lib/vcn/htcondor-ready {{len .Workers}} {{with .Users}}{{(index . 0).Name}}{{else}}nobody{{end}}']
  worker:
    packages: [condor]
    files:
      - {path: /etc/condor/config.d/10-pool.config, source: pool.config}
      - {path: /etc/systemd/system/condor.service.d/vcn.conf, source: condor.conf}
      - {path: /etc/systemd/system/condor.service.d/worker.conf, source: worker.conf}
      - {path: /usr/lib/vcn/htcondor-ready, source: worker-ready, mode: "0755"}
    seed:
      - {path: /etc/condor/passwords.d/POOL, source: pool-password, mode: "0600"}
      - {path: /etc/condor/config.d/20-worker.config, source: worker.config}
    scripts: [prepare.sh]
    enable: [condor.service]
    ready: [/usr/lib/vcn/htcondor-ready]
  # It has the commands alone, and they talk to the frontend's queue.
  login:
    packages: [condor, munge]
    files:
      - {path: /etc/condor/config.d/10-pool.config, source: pool.config}
      - {path: /etc/condor/config.d/20-login.config, source: login.config}
    seed:
      - {path: /etc/munge/munge.key, secret: munge, mode: "0400", owner: "munge:munge"}
      - {path: /etc/condor/config.d/30-cluster.config, source: cluster.config, live: true}
    scripts: [prepare.sh]
    enable: [munge.service]
    disable: [condor.service]
    ready: ['timeout 20 condor_q -totals >/dev/null 2>&1 || { echo "the scheduler does not answer"; exit 1; }']
