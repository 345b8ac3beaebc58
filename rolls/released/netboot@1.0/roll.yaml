name: netboot
version: "1.0"
description: the frontend as the installer of workers that boot from the network
requires: [base]
apply:
  frontend:
    files:
      - {path: /etc/systemd/system/vcn-netboot.socket, source: vcn-netboot.socket}
      - {path: /etc/systemd/system/vcn-netboot@.service, source: vcn-netboot.service}
      - {path: /usr/lib/vcn/netboot, source: serve, mode: "0755"}
      - {path: /etc/vcn/post-install, source: post-install, mode: "0755"}
    enable: [vcn-netboot.socket]
    ready: ['systemctl -q is-active vcn-netboot.socket || { echo "workers cannot install themselves"; exit 1; }']
  worker: &node
    firstRun: [post.sh]
  login: *node
  data: *node
