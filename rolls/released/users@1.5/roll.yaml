name: users
version: "1.5"
description: accounts, login keys, and passwordless ssh between the nodes
requires: [base]
secrets:
  - {name: key, kind: ssh-ed25519, per: user}
apply:
  "*":
    abilities: [accounts]
    files:
      - {path: /etc/sudoers.d/vcn, source: sudoers, mode: "0440"}
      - {path: /etc/ssh/authorized_keys.d, dir: true}
      - {path: /etc/nftables.d/vcn-loopback.nft, source: loopback.nft}
      - {path: /etc/systemd/system/vcn-loopback.service, source: vcn-loopback.service}
    seed:
      - {path: "/etc/ssh/authorized_keys.d/{{.User.Name}}", source: authorized_keys, forEach: user, live: true}
      - {path: /etc/vcn/users, source: users, live: true}
    enable: [vcn-loopback.service]
    ready:
      # Also at each boot: accounts may have gone while the disks were parked.
      - /usr/lib/vcn/accounts boot
      - systemctl start vcn-loopback.service
    reload: [/usr/lib/vcn/accounts]
  frontend:
    abilities: [homes, app-guard, material, run, slices]
    files:
      - {path: /etc/systemd/system/vcn-material.service, source: vcn-material.service}
      - {path: /etc/systemd/system/vcn-run.service, source: vcn-run.service}
      - {path: /etc/systemd/system/vcn-app-guard.service, source: vcn-app-guard.service}
      - {path: /usr/lib/vcn/slice-join, source: slice-join, mode: "0755"}
      - {path: /usr/share/pam-configs/vcn-slices, source: slices.pam}
      - {path: /etc/profile.d/vcn-slice-note.sh, source: slice-note.sh}
      - {path: /etc/systemd/system/vcn-slices.service, source: vcn-slices.service}
      - {path: /usr/lib/vcn/slice-disk, source: slice-disk, mode: "0755"}
    seed:
      - {path: /etc/vcn/apps, source: apps}
      - {path: /etc/nftables.d/vcn-apps.nft, source: apps.nft}
      - {path: /etc/vcn/account-keys, source: account-keys, mode: "0600", live: true}
    scripts: [pam.sh]
    enable: [vcn-app-guard.service, vcn-slices.service]
    firstRun: [homes.sh]
  login:
    abilities: [slices]
    files:
      - {path: /usr/lib/vcn/slice-join, source: slice-join, mode: "0755"}
      - {path: /usr/share/pam-configs/vcn-slices, source: slices.pam}
      - {path: /etc/profile.d/vcn-slice-note.sh, source: slice-note.sh}
      - {path: /etc/systemd/system/vcn-slices.service, source: vcn-slices.service}
    scripts: [pam.sh]
    enable: [vcn-slices.service]
