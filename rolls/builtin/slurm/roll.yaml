name: slurm
version: "1.7"
description: the Slurm workload manager, controller on the frontend
requires: [base, users, home]
secrets:
  - {name: munge, kind: random, bytes: 128}
apply:
  "*":
    packages: [munge, slurm-client, slurm-wlm-basic-plugins]
    packagesOn: {debian-12: [libpmix2], debian-13: [libpmix2t64]}
    abilities: [open-jobs, seff, user-jobs]
    files:
      - {path: /usr/lib/vcn/needs-accounting, source: needs-accounting, mode: "0755"}
      - {path: /usr/local/bin/sbatch, source: sbatch, mode: "0755"}
      - {path: /usr/local/bin/srun, source: srun, mode: "0755"}
      - {path: /etc/slurm, dir: true}
      - {path: /etc/slurm/accounting.conf, source: accounting.conf}
      - {path: /etc/slurm/slot.conf, source: slot.conf}
      - {path: /etc/slurm/job-ids.conf, source: job-ids.conf}
      - {path: /etc/slurm/merged.conf, source: merged.conf}
      - {path: /var/log/slurm, dir: true, owner: "slurm:slurm"}
      - {path: /etc/systemd/system/munge.service.d/vcn.conf, source: munge.conf}
      - {path: /usr/lib/vcn/slurm-listens, source: slurm-listens, mode: "0755"}
    seed:
      - {path: /etc/munge/munge.key, secret: munge, mode: "0400", owner: "munge:munge"}
      - {path: /etc/slurm/slurm.conf, source: slurm.conf}
      - {path: /etc/slurm/nodes.conf, source: nodes.conf, live: true}
      - {path: /etc/slurm/cluster-id, source: cluster-id}
    scripts: [pmix.sh, commands.sh, temporary.sh]
    enable: [munge.service]
  frontend:
    packages: [slurmctld]
    abilities: [job-history, job-ids, slurm-queue, slurm-settings]
    files:
      - {path: /etc/slurm/local.conf, source: local.conf}
      - {path: /usr/local/sbin/scontrol, source: scontrol, mode: "0755"}
      - {path: /var/lib/slurm/history, dir: true}
      - {path: /var/lib/slurm/slurmctld, dir: true, mode: "0700", owner: "slurm:slurm"}
      - {path: /usr/lib/vcn/slurm-ready, source: slurm-ready, mode: "0755"}
      - {path: /usr/lib/vcn/slurm-reload, source: slurm-reload, mode: "0755"}
      - {path: /usr/lib/vcn/slurm-slot, source: slurm-slot, mode: "0755"}
      - {path: /etc/ssh/sshd_config.d/vcn-slurm.conf, source: sshd.conf}
      - {path: /etc/slurm/job_submit.lua, source: job_submit.lua}
      - {path: /etc/systemd/system/slurmctld.service.d/vcn.conf, source: slurmctld.conf}
      - {path: /etc/systemd/system/vcn-slurm-slot.service, source: vcn-slurm-slot.service}
      - {path: /etc/systemd/system/vcn-slurm-slot.timer, source: vcn-slurm-slot.timer}
      - {path: /usr/lib/vcn/scheduler.d/slurm, source: scheduler, mode: "0755"}
      - {path: /usr/lib/vcn/jobs.d/slurm, source: jobs, mode: "0755"}
      - {path: /usr/lib/vcn/queue.d/slurm, source: queue, mode: "0755"}
      - {path: /usr/lib/vcn/queue.d/slurm.watch, source: queue.watch}
      - {path: /usr/lib/vcn/slurm-ends, source: slurm-ends, mode: "0755"}
    seed:
      - {path: /etc/slurm/worker-ends, source: worker-ends, live: true}
      - {path: /etc/slurm/worker-memory, source: worker-memory, live: true}
      - {path: /etc/slurm/extra-for, source: extra-for, live: true}
      - {path: /etc/slurm/slot-end, source: slot-end, live: true}
    enable: [slurmctld.service, vcn-slurm-slot.timer]
    keep: [/etc/slurm/former.conf, /etc/slurm/local.conf, /etc/slurm/merged.conf, /var/lib/slurm/history, /var/lib/slurm/settings, /var/lib/slurm/slurmctld]
    reload: [/usr/lib/vcn/slurm-reload]
    ready: ['/usr/lib/vcn/slurm-ready {{len .Workers}} {{with .Users}}{{(index . 0).Name}}{{else}}nobody{{end}}']
  worker:
    packages: [libpam-slurm-adopt, slurmd]
    files:
      - {path: /usr/lib/vcn/with-modules, source: with-modules, mode: "0755"}
      - {path: /usr/lib/vcn/with-run, source: with-run, mode: "0755"}
      - {path: /var/spool/slurmd, dir: true}
      - {path: /usr/lib/vcn/slurm-gres, source: slurm-gres, mode: "0755"}
      - {path: /usr/lib/vcn/slurm-await-end, source: slurm-await-end, mode: "0755"}
      - {path: /etc/systemd/system/slurmd.service.d/vcn.conf, source: slurmd.conf}
      - {path: /usr/lib/vcn/slurm-ready, source: slurmd-ready, mode: "0755"}
      - {path: /usr/lib/vcn/slurm-patient.conf, source: patient.conf}
      - {path: /usr/lib/vcn/slurm-leave, source: slurm-leave, mode: "0755"}
      - {path: /etc/systemd/system/vcn-slurm-leave.service, source: vcn-slurm-leave.service}
      - {path: /etc/systemd/system/scope.d/vcn-slurm.conf, source: scope.conf}
      - {path: /usr/lib/vcn/slurm-follow, source: slurm-follow, mode: "0755"}
      - {path: /etc/systemd/system/vcn-slurm-follow.service, source: vcn-slurm-follow.service}
      - {path: /usr/lib/vcn/slurm-clock, source: slurm-clock, mode: "0755"}
      - {path: /etc/systemd/system/vcn-slurm-clock.service, source: vcn-slurm-clock.service}
      - {path: /etc/systemd/system/vcn-slurm-clock.timer, source: vcn-slurm-clock.timer}
    seed:
      - {path: /etc/slurm/cgroup.conf, source: cgroup.conf}
      - {path: /etc/slurm/extra, source: extra}
      - {path: /etc/slurm/submit-hosts, source: submit-hosts, live: true}
    scripts: [adopt.sh]
    enable: [slurmd.service, vcn-slurm-leave.service, vcn-slurm-clock.timer, vcn-slurm-follow.service]
    reload: [systemctl restart slurmd.service]
    ready: ["/usr/lib/vcn/slurm-ready"]
  # It has the commands alone: slurm.conf does not name it, and no daemon of Slurm's runs there.
  login:
    files:
      - {path: /usr/lib/vcn/slurm-follow, source: slurm-follow, mode: "0755"}
      - {path: /etc/systemd/system/vcn-slurm-follow.service, source: vcn-slurm-follow.service}
    enable: [vcn-slurm-follow.service]
    ready: ['timeout 20 sinfo -h >/dev/null || { echo "the scheduler does not answer"; exit 1; }']
