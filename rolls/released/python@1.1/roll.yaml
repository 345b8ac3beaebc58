name: python
version: "1.1"
description: Python with venv, pip, NumPy, SciPy, pandas and Matplotlib on every node
requires: [base, home]
apply:
  "*":
    packages:
      - libopenblas0-pthread # NumPy's own choice is many times slower
      - python3-matplotlib
      - python3-numpy
      - python3-pandas
      - python3-pip
      - python3-scipy
      - python3-venv
    scripts: [trim.sh]
  # All nodes have the same packages, so one node tries them, at its first boot.
  frontend:
    ready: ['[ -e /var/lib/vcn/python-ready ] || { python3 -c "import numpy; assert numpy.ones(3) @ numpy.ones(3) == 3" && : >/var/lib/vcn/python-ready; }']
