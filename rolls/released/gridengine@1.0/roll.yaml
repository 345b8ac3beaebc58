name: gridengine
version: "1.0"
description: the Grid Engine scheduler, with its master on the frontend
requires: [base, home, users]
conflicts: [slurm]
apply:
  "*":
    packages: [gridengine-client]
    files:
      - {path: /var/lib/gridengine/default/common/act_qmaster, source: act_qmaster, owner: "sgeadmin:sgeadmin"}
      - {path: /var/lib/gridengine/default/common/bootstrap, source: bootstrap}
  frontend:
    packages: [gridengine-master]
    files:
      - {path: /etc/systemd/system/gridengine-master.service, source: gridengine-master.service}
      - {path: /etc/systemd/system/vcn-gridengine-slot.service, source: vcn-gridengine-slot.service}
      - {path: /etc/systemd/system/vcn-gridengine-slot.timer, source: vcn-gridengine-slot.timer}
      - {path: /usr/lib/vcn/gridengine-nodes, source: nodes.sh, mode: "0755"}
      - {path: /usr/lib/vcn/gridengine-ready, source: master-ready, mode: "0755"}
      - {path: /usr/lib/vcn/gridengine-slot, source: slot.sh, mode: "0755"}
      - {path: /usr/lib/vcn/scheduler.d/gridengine, source: scheduler, mode: "0755"}
    seed:
      - {path: /etc/gridengine/nodes, source: nodes, live: true}
      - {path: /etc/gridengine/slot-end, source: slot-end, live: true}
    enable: [gridengine-master.service, vcn-gridengine-slot.timer]
    reload: [/usr/lib/vcn/gridengine-nodes, /usr/lib/vcn/gridengine-slot]
    ready: ['/usr/lib/vcn/gridengine-ready {{len .Workers}} {{with .Users}}{{(index . 0).Name}}{{end}}']
  worker:
    packages: [gridengine-exec]
    files:
      - {path: /etc/systemd/system/gridengine-exec.service, source: gridengine-exec.service}
      - {path: /etc/systemd/system/vcn-gridengine-leave.service, source: vcn-gridengine-leave.service}
      - {path: /usr/lib/vcn/gridengine-leave, source: leave.sh, mode: "0755"}
      - {path: /usr/lib/vcn/gridengine-ready, source: exec-ready, mode: "0755"}
    enable: [gridengine-exec.service, vcn-gridengine-leave.service]
    ready: [/usr/lib/vcn/gridengine-ready]
  login:
    ready: ['timeout 20 qstat >/dev/null 2>&1 || { echo "the scheduler does not answer"; exit 1; }']
