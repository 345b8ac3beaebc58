name: r
version: "1.0"
description: R with ggplot2 on every node, where each account can install packages; with the roll jupyter also in notebooks
requires: [base, home]
apply:
  "*":
    packages:
      - libopenblas0-pthread # R's own choice is many times slower
      - r-cran-biocmanager
      - r-cran-ggplot2
      - r-cran-irkernel
      - r-recommended
      # CRAN has only sources for Linux. These are the compilers, and the headers that its packages need most often.
      - r-base-dev
      - libcurl4-openssl-dev
      - libssl-dev
      - libxml2-dev
    files:
      - {path: /usr/lib/vcn/profile.R, source: profile.R}
    seed:
      - {path: /etc/vcn/cran, source: cran, live: true}
    scripts: [profile.sh]
  # All nodes have the same packages, so one node tries them, at its first boot.
  frontend:
    ready: ['[ -e /var/lib/vcn/r-ready ] || { Rscript --default-packages=NULL -e "stopifnot(solve(2) == 0.5)" && : >/var/lib/vcn/r-ready; }']
