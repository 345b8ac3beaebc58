name: devel
version: "1.0"
description: compilers, debugger, git and editors on the frontend and login nodes; what programs need to run on the workers
requires: [base, home]
apply:
  "*":
    # What gcc, g++ and gfortran link programs with. rsync works only if both ends have it.
    packages: [libatomic1, libgfortran5, libgomp1, libstdc++6, rsync]
  frontend: &tools
    packages: [cmake, curl, g++, gcc, gdb, gfortran, git, make, nano, tmux]
    files:
      - {path: /usr/lib/vcn/devel-ready, source: devel-ready, mode: "0755"}
    scripts: [trim.sh]
    ready: [/usr/lib/vcn/devel-ready]
  login: *tools
