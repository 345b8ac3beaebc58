name: jupyter
version: "1.1"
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
    files:
      - {path: /etc/jupyterhub/jupyterhub_config.py, source: jupyterhub_config.py}
      - {path: /etc/systemd/system/jupyterhub.service, source: jupyterhub.service}
      - {path: /usr/local/bin/jupyter-link, source: jupyter-link, mode: "0755"}
      - {path: /usr/lib/vcn/jupyter-ready, source: jupyter-ready, mode: "0755"}
    enable: [jupyterhub.service]
    keep: [/var/lib/jupyterhub]
    ready: ["/usr/lib/vcn/jupyter-ready {{with .Users}}{{(index . 0).Name}}{{end}}"]
