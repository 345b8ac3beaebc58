name: base
version: "1.1"
description: kernel, init, ssh, firewall and names; what every node has
secrets:
  - {name: hostkey, kind: ssh-ed25519, per: node}
apply:
  "*":
    packages:
      - ca-certificates
      - dbus
      - e2fsprogs
      - iproute2
      - iputils-ping
      - kmod
      - less
      - linux-image-cloud-amd64
      - netbase
      - nftables
      - openssh-client
      - openssh-server
      - procps
      - qemu-guest-agent
      - sudo
      - systemd-sysv
      - tiny-initramfs
      - udev
      - vim-tiny
    files:
      - {path: /etc/ssh/sshd_config.d/vcn.conf, source: sshd.conf}
      - {path: /etc/ssh/ssh_config.d/vcn.conf, source: ssh.conf}
      - {path: /etc/systemd/system/ssh.service.d/vcn.conf, source: ssh.service.conf}
      - {path: /etc/systemd/journald.conf.d/vcn.conf, source: journald.conf}
      - {path: /etc/default/locale, source: locale}
      - {path: /usr/lib/vcn/firstrun, source: firstrun, mode: "0755"}
      - {path: /usr/lib/vcn/ready, source: ready, mode: "0755"}
      - {path: /usr/lib/vcn/live, source: live, mode: "0755"}
      - {path: /etc/systemd/system/vcn-firstrun.service, source: vcn-firstrun.service}
      - {path: /etc/systemd/system/vcn-ready.service, source: vcn-ready.service}
      - {path: /etc/systemd/system/vcn-grow.service, source: vcn-grow.service}
      - {path: /etc/systemd/system/vcn-late.service, source: vcn-late.service}
      - {path: /etc/systemd/system/vcn-late.timer, source: vcn-late.timer}
      - {path: /etc/systemd/system/vcn-console.service, source: vcn-console.service}
    seed:
      - {path: /etc/hostname, source: hostname}
      - {path: /etc/hosts, source: hosts, live: true}
      - {path: /etc/resolv.conf, source: resolv.conf}
      - {path: /etc/ssh/ssh_host_ed25519_key, secret: hostkey, mode: "0600"}
      - {path: /etc/ssh/ssh_host_ed25519_key.pub, secret: hostkey.pub}
      - {path: /etc/ssh/ssh_known_hosts, source: known_hosts, live: true}
    enable: [ssh.service, vcn-firstrun.service, vcn-ready.service, vcn-late.timer]
    # The agent's own unit waits for a udev that comes late; vcn-ready runs it.
    disable: [qemu-guest-agent.service]
    scripts: [trim.sh]
    ready: ["systemctl is-active -q ssh.service"]
  frontend:
    files:
      - {path: /etc/sysctl.d/50-vcn.conf, source: gateway.sysctl}
      - {path: /etc/nftables.conf, source: gateway.nft, mode: "0755"}
      - {path: /etc/nftables.d, dir: true}
      - {path: /etc/nftables.d/README, source: nft.README}
      - {path: /usr/lib/vcn/drain, source: drain, mode: "0755"}
      - {path: /usr/lib/vcn/notices, source: notices, mode: "0755"}
    enable: [nftables.service]
