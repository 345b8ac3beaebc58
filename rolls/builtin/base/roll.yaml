name: base
version: "1.6"
description: kernel, init, ssh, firewall and names; what every node has
secrets:
  - {name: hostkey, kind: ssh-ed25519, per: node}
apply:
  "*":
    # One list for all appliances: they share the tree that is made of it.
    packages:
      - ca-certificates
      - chrony
      - curl
      - dbus
      - dnsmasq-base
      - e2fsprogs
      - iproute2
      - iputils-ping
      - kmod
      - less
      - linux-image-cloud-amd64
      - logrotate
      - man-db
      - netbase
      - nftables
      - openssh-client
      - openssh-server
      - procps
      - qemu-guest-agent
      - rsync
      - sudo
      - systemd-sysv
      - tiny-initramfs
      - udev
      - unzip
      - vim-tiny
      - wget
      - xauth
      - xenstore-utils
    packagesOn: {debian-13: [linux-sysctl-defaults]} # protects links in /tmp, and lets people ping
    abilities: [live, in-use, inventory, space, upkeep]
    files:
      - {path: /etc/ssh/sshd_config.d/vcn.conf, source: sshd.conf}
      - {path: /etc/ssh/ssh_config.d/vcn.conf, source: ssh.conf}
      - {path: /etc/systemd/system/ssh.service.d/vcn.conf, source: ssh.service.conf}
      - {path: /etc/systemd/journald.conf.d/vcn.conf, source: journald.conf}
      - {path: /etc/systemd/system/systemd-tmpfiles-clean.service.d/vcn.conf, source: tmpfiles-clean.conf}
      - {path: /etc/logrotate.d/vcn, source: logrotate}
      - {path: /etc/systemd/system.conf.d/vcn.conf, source: system.conf}
      - {path: /etc/sysctl.d/40-vcn.conf, source: neighbours.sysctl}
      - {path: /etc/security/limits.d/vcn.conf, source: limits.conf}
      - {path: /usr/lib/vcn/journald-late.conf, source: journald-late.conf}
      - {path: /etc/systemd/system-generators/systemd-fstab-generator, source: fstab-generator, mode: "0755"}
      - {path: /etc/default/locale, source: locale}
      - {path: /usr/lib/vcn/firstrun, source: firstrun, mode: "0755"}
      - {path: /usr/lib/vcn/ready, source: ready, mode: "0755"}
      - {path: /usr/lib/vcn/paravirtual, source: paravirtual, mode: "0755"}
      - {path: /usr/lib/vcn/late, source: late, mode: "0755"}
      - {path: /usr/lib/vcn/await-frontend, source: await-frontend, mode: "0755"}
      - {path: /usr/lib/vcn/apt-proxy, source: apt-proxy, mode: "0755"}
      - {path: /usr/lib/vcn/shares, source: shares, mode: "0755"}
      - {path: /etc/systemd/system/vcn-shares.service, source: vcn-shares.service}
      - {path: /etc/systemd/system/vcn-firstrun.service, source: vcn-firstrun.service}
      - {path: /etc/systemd/system/vcn-ready.service, source: vcn-ready.service}
      - {path: /etc/systemd/system/vcn-late.path, source: vcn-late.path}
      - {path: /etc/systemd/system/vcn-late.service, source: vcn-late.service}
      - {path: /etc/systemd/system/vcn-late.timer, source: vcn-late.timer}
      - {path: /etc/systemd/system/vcn-console.service, source: vcn-console.service}
      - {path: /etc/systemd/system/vcn-console.timer, source: vcn-console.timer}
    seed:
      - {path: /etc/hostname, source: hostname}
      - {path: /etc/hosts, source: hosts, live: true}
      - {path: /etc/resolv.conf, source: resolv.conf}
      - {path: /etc/vcn/devices, source: devices}
      - {path: /etc/vcn/shares, source: shares.list}
      - {path: /etc/chrony/chrony.conf, source: chrony.conf}
      - {path: /etc/apt/sources.list, source: sources.list}
      - {path: /etc/apt/apt.conf.d/10vcn-proxy, source: proxy.apt, live: true}
      - {path: /etc/vcn/proxy, source: proxy, live: true}
      - {path: /etc/ssh/ssh_host_ed25519_key, secret: hostkey, mode: "0600"}
      - {path: /etc/ssh/ssh_host_ed25519_key.pub, secret: hostkey.pub}
      - {path: /etc/ssh/ssh_known_hosts, source: known_hosts, live: true}
    # Either ssh.service or ssh.socket is enabled by trim.sh.
    enable: [vcn-firstrun.service, vcn-shares.service, vcn-ready.service, vcn-late.path, vcn-late.timer, vcn-console.timer]
    # The agent's own unit waits for a udev that comes late; vcn-ready runs it.
    disable: [qemu-guest-agent.service]
    scripts: [trim.sh, locale.sh, proxy.sh, reserve.sh, debian13.sh, modules.sh, unpack-modules.sh]
    # Mostly somebody listens on port 22; if not, the owner may have chosen another.
    ready: ["{{if .Shares}}systemctl start vcn-shares.service || exit; {{end}}grep -q ':0016 0*:0000 0A' /proc/net/tcp /proc/net/tcp6 || systemctl -q is-active ssh.service ssh.socket"]
  frontend:
    abilities: [queue-wait, broadcast]
    files:
      - {path: /etc/dnsmasq.d/vcn.conf, source: dnsmasq.conf}
      - {path: /etc/systemd/system/dnsmasq.service, source: dnsmasq.service}
      - {path: /etc/sysctl.d/50-vcn.conf, source: gateway.sysctl}
      - {path: /etc/systemd/system/nftables.service.d/vcn.conf, source: nftables.service.conf}
      - {path: /etc/nftables.conf, source: gateway.nft, mode: "0755"}
      - {path: /etc/nftables.d, dir: true}
      - {path: /etc/nftables.d/README, source: nft.README}
      - {path: /usr/lib/vcn/drain, source: drain, mode: "0755"}
      - {path: /usr/lib/vcn/queue, source: queue, mode: "0755"}
      - {path: /usr/lib/vcn/handover, source: handover, mode: "0755"}
      - {path: /etc/systemd/system/vcn-handover.service, source: vcn-handover.service}
      - {path: /usr/lib/vcn/handover-extras, source: handover-extras, mode: "0755"}
      - {path: /usr/lib/vcn/notices, source: notices, mode: "0755"}
      - {path: /etc/systemd/journald.conf.d/vcn_kept.conf, source: journald-kept.conf}
      - {path: /etc/systemd/system/vcn-update.service, source: vcn-update.service}
      - {path: /etc/vcn/restart.d/00-base, source: restarts}
    seed:
      - {path: /etc/vcn/patch-within, source: patch-within, live: true}
      - {path: /etc/vcn/data-nodes, source: data-nodes, live: true}
      - {path: /etc/vcn/keep, source: keep, live: true}
      - {path: /etc/systemd/system/sysinit.target.d/vcn.conf, source: successor.conf}
      - {path: /etc/resolv.upstream, source: resolv.upstream, live: true}
      - {path: /etc/nftables.d/exposed.nft, source: exposed.nft, live: true}
    scripts: [restarts.sh]
    enable: [nftables.service, dnsmasq.service]
    ready: ["{{if .Node.Successor}}/usr/lib/vcn/handover taken{{else}}:{{end}}"]
    reload:
      # Only vcn's own chain changes. It is not there if the owner has a firewall of his own.
      - nft -f /etc/nftables.d/exposed.nft || ! nft list chain inet vcn exposed >/dev/null 2>&1
      # It reads /etc/hosts and its servers anew. As a job of systemd that would take 5 s: the
      # service waits until there are no jobs, and so for itself.
      - systemctl kill --kill-whom=main --signal=HUP dnsmasq.service || systemctl --no-block start dnsmasq.service
      - &update "[ ! -s /etc/vcn/patch-within ] || systemctl --no-block start vcn-update.service || :"
  login:
    abilities: [broadcast]
    files:
      - {path: /usr/lib/vcn/notices, source: notices, mode: "0755"}
      - {path: /etc/systemd/journald.conf.d/vcn_kept.conf, source: journald-kept.conf}
      - {path: /etc/systemd/system/vcn-update.service, source: vcn-update.service}
      - {path: /etc/vcn/restart.d/00-base, source: restarts}
    seed:
      - {path: /etc/vcn/patch-within, source: patch-within, live: true}
    scripts: [restarts.sh]
    reload: [*update]
  data: {}
