name: openmpi
version: "1.1"
description: Open MPI, with mpicc on the frontend and login nodes, and mpirun over the workers
requires: [base, devel, home]
apply:
  "*":
    packages: [openmpi-bin]
    seed:
      - {path: /etc/openmpi/openmpi-mca-params.conf, source: mca-params.conf, live: true}
  frontend:
    packages: [libopenmpi-dev]
    files:
      - {path: /usr/lib/vcn/openmpi-ready, source: openmpi-ready, mode: "0755"}
    seed:
      - {path: /etc/openmpi/workers, source: workers, live: true}
    scripts: [hello.sh]
    ready: ['/usr/lib/vcn/openmpi-ready {{len .Workers}} {{with .Users}}{{(index . 0).Name}}{{else}}root{{end}}']
  login:
    packages: [libopenmpi-dev]
    seed:
      - {path: /etc/openmpi/workers, source: workers, live: true}
