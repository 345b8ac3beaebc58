name: modules
version: "1.1"
description: environment modules (Lmod), and /apps for software that the cluster's admins install
requires: [base, home]
apply:
  "*":
    packages: [lmod]
    files:
      - {path: /usr/lib/vcn/module.sh, source: module.sh}
    scripts: [apps.sh, shells.sh]
  frontend:
    # The homes may be on a disk that an image knows nothing of.
    ready: ["[ -d /home/.apps/modules ] || install -d -m 2775 -g sudo /home/.apps /home/.apps/modules"]
