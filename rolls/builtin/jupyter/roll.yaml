name: jupyter
version: "1.5"
description: notebooks for every account, on the frontend, and with Slurm also as jobs on workers
requires: [base, home, python, users]
apps:
  - name: jupyter
    title: Open notebook
    description: Jupyter notebooks in your home
    port: 8000
    login: /usr/local/bin/jupyter-link
  - name: jupyter-job
    title: Notebook on a worker
    description: With cores, memory and GPUs of its own
    start: exec /usr/lib/vcn/jupyter-job
    path: /lab
apply:
  "*":
    files:
      - {path: /etc/jupyter/jupyter_config.py, source: jupyter_config.py}
      - {path: /usr/lib/vcn/jupyter-with-room, source: with-room, mode: "0755"}
      - {path: /etc/jupyter/jupyter_server_config.d/vcn_server.json, source: vcn_server.json}
      - {path: /usr/lib/vcn/jupyter/vcn_server.py, source: vcn_server.py}
      - {path: /usr/lib/vcn/jupyter/vcn_ipc.py, source: vcn_ipc.py}
      - {path: /usr/lib/vcn/jupyter/vcn_ipc-1.dist-info/METADATA, source: vcn_ipc.metadata}
      - {path: /usr/lib/vcn/jupyter/vcn_ipc-1.dist-info/entry_points.txt, source: vcn_ipc.entry_points}
  frontend:
    # pip needs the last three for packages that have only sources.
    packages: [jupyterhub, build-essential, git, python3-dev]
    packagesOn:
      debian-13: [jupyterlab, python3-async-lru, python3-jupyterlab-server, python3-notebook-shim]
    files:
      - {path: /etc/jupyterhub/jupyterhub_config.py, source: jupyterhub_config.py}
      - {path: /etc/systemd/system/jupyterhub.service, source: jupyterhub.service}
      - {path: /usr/local/bin/jupyter-link, source: jupyter-link, mode: "0755"}
      - {path: /usr/lib/vcn/jupyter-ready, source: jupyter-ready, mode: "0755"}
      - {path: /etc/ipython/startup/vcn-slice-note.py, source: slice-note.py}
    scripts: [repack-jupyterlab.sh, notices.sh]
    enable: [jupyterhub.service]
    keep: [/var/lib/jupyterhub]
    ready: ["/usr/lib/vcn/jupyter-ready {{with .Users}}{{(index . 0).Name}}{{end}}"]
  worker:
    packagesOn:
      debian-13: [jupyterlab, python3-async-lru, python3-httpx, python3-ipykernel, python3-jupyterlab-server, python3-notebook-shim,
        build-essential, git, python3-dev]
    files:
      - {path: /usr/lib/vcn/jupyter-job, source: jupyter-job, mode: "0755"}
    scripts: [repack-jupyterlab.sh, notices.sh]
