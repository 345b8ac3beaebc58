name: prometheus
version: "1.0"
description: Prometheus on the frontend, which records the load of all nodes
requires: [base]
apply:
  "*":
    packages: [prometheus-node-exporter]
    enable: [prometheus-node-exporter.service]
  frontend:
    packages: [prometheus]
    files:
      - {path: /etc/prometheus/consoles/nodes.html, source: nodes.html}
      - {path: /etc/prometheus/rules.d, dir: true}
      - {path: /etc/prometheus/prometheus.yml, source: prometheus.yml}
      - {path: /etc/default/prometheus, source: defaults}
      - {path: /usr/lib/vcn/prometheus-ready, source: prometheus-ready, mode: "0755"}
    seed:
      # Prometheus sees by itself that this file has changed.
      - {path: /etc/prometheus/nodes.json, source: nodes.json, live: true}
    scripts: [trim.sh]
    enable: [prometheus.service]
    ready: ["/usr/lib/vcn/prometheus-ready {{len .Nodes}}"]
