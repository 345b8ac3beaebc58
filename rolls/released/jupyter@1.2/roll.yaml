name: jupyter
version: "1.2"
description: JupyterHub on the frontend, with which every account runs notebooks in its home
requires: [base, home, python, users]
apps:
  - name: jupyter
    title: Open notebook
    description: Jupyter notebooks in your home
    port: 8000
    login: /usr/local/bin/jupyter-link
apply:
  frontend:
    packages: [jupyterhub]
    packagesOn:
      debian-13: [jupyterlab, python3-async-lru, python3-jupyterlab-server, python3-notebook-shim]
    files:
      - {path: /etc/jupyterhub/jupyterhub_config.py, source: jupyterhub_config.py}
      - {path: /etc/systemd/system/jupyterhub.service, source: jupyterhub.service}
      - {path: /usr/local/bin/jupyter-link, source: jupyter-link, mode: "0755"}
      - {path: /usr/lib/vcn/jupyter-ready, source: jupyter-ready, mode: "0755"}
      - {path: /etc/ipython/startup/vcn-slice-note.py, source: slice-note.py}
    scripts: [repack-jupyterlab.sh]
    enable: [jupyterhub.service]
    keep: [/var/lib/jupyterhub]
    ready: ["/usr/lib/vcn/jupyter-ready {{with .Users}}{{(index . 0).Name}}{{end}}"]
