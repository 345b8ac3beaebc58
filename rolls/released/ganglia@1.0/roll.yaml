name: ganglia
version: "1.0"
description: Ganglia, with web pages on the frontend that show the load of all nodes
requires: [base]
apply:
  "*":
    packages: [ganglia-monitor]
    files:
      - {path: /etc/ganglia/conf.d, dir: true}
    seed:
      - {path: /etc/ganglia/conf.d/vcn.conf, source: gmond.conf}
    scripts: [unicast.sh]
    enable: [ganglia-monitor.service]
  frontend:
    packages: [apache2, ganglia-webfrontend, gmetad, javascript-common, libapache2-mod-php]
    files:
      - {path: /etc/apache2/conf-enabled/vcn-ganglia.conf, source: apache.conf}
      - {path: /usr/lib/vcn/ganglia-php8.php, source: php8.php}
      - {path: /etc/systemd/system/gmetad.service.d/vcn.conf, source: gmetad.service.conf}
      - {path: /usr/lib/vcn/ganglia-ready, source: ganglia-ready, mode: "0755"}
    seed:
      - {path: /etc/ganglia/gmetad.conf, source: gmetad.conf}
    scripts: [web.sh]
    enable: [apache2.service, gmetad.service]
    disable: [phpsessionclean.service, phpsessionclean.timer]
    # It knows nodes by the names that they had when they were first heard, and forgets none.
    reload: [systemctl restart ganglia-monitor.service]
    ready: ["/usr/lib/vcn/ganglia-ready {{len .Nodes}}"]
