name: conda
version: "1.1"
description: micromamba for every account, and conda environments that admins share with all nodes
requires: [base, home, modules, users]
systems: [debian-13]
apply:
  "*":
    files:
      - {path: /usr/local/bin/micromamba, source: micromamba, mode: "0755"}
      - {path: /usr/local/bin/conda, source: conda, mode: "0755"}
      - {path: /usr/local/bin/mamba, source: conda, mode: "0755"}
      - {path: /usr/local/bin/activate, source: activate}
      - {path: /usr/local/bin/deactivate, source: deactivate}
      - {path: /usr/local/etc/profile.d/conda.sh, source: functions.sh}
      - {path: /usr/local/etc/profile.d/mamba.sh, source: functions.sh}
      - {path: /etc/profile.d/vcn-conda.sh, source: functions.sh}
      - {path: /etc/systemd/system/vcn-fuse.service, source: vcn-fuse.service}
    seed:
      - {path: /etc/conda/condarc, source: condarc, live: true}
    scripts: [kernels.sh, shells.sh]
    enable: [vcn-fuse.service]
  frontend:
    packages: [bzip2, curl]
    abilities: [envs]
    files:
      - {path: /usr/local/bin/vcn-env, source: vcn-env, mode: "0755"}
      - {path: /usr/lib/vcn/fetch-micromamba, source: fetch-micromamba, mode: "0755"}
      - {path: /etc/systemd/system/vcn-micromamba.service, source: vcn-micromamba.service}
    seed:
      - {path: /etc/vcn/micromamba, source: source, live: true}
    # A cluster that cannot reach the site's server still has its environments.
    ready: ["timeout 120 systemctl start vcn-micromamba.service || :"]
    reload: [systemctl restart --no-block vcn-micromamba.service]
