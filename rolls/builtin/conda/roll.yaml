name: conda
version: "1.0"
description: micromamba for every account, and conda environments that admins share with all nodes
requires: [base, home, modules, users]
systems: [debian-13]
apply:
  "*":
    packages: [autofs]
    files:
      - {path: /usr/local/bin/micromamba, source: micromamba, mode: "0755"}
      - {path: /etc/profile.d/vcn-conda.sh, source: profile.sh}
      - {path: /etc/auto.master.d/vcn-envs.autofs, source: envs.autofs}
      - {path: /etc/vcn/envs.map, source: envs.map}
      - {path: /etc/systemd/system/autofs.service.d/vcn.conf, source: autofs.conf}
      - {path: /usr/local/envs, dir: true}
    seed:
      - {path: /etc/conda/condarc, source: condarc, live: true}
    scripts: [kernels.sh]
    enable: [autofs.service]
    ready: [systemctl start autofs.service]
  frontend:
    packages: [bzip2, curl, squashfs-tools]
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
