name: users
version: "1.2"
description: accounts, login keys, and passwordless ssh between the nodes
requires: [base]
secrets:
  - {name: key, kind: ssh-ed25519, per: user}
apply:
  "*":
    files:
      - {path: /etc/sudoers.d/vcn, source: sudoers, mode: "0440"}
      - {path: /etc/ssh/authorized_keys.d, dir: true}
      - {path: /usr/lib/vcn/accounts, source: accounts, mode: "0755"}
    seed:
      - {path: "/etc/ssh/authorized_keys.d/{{.User.Name}}", source: authorized_keys, forEach: user, live: true}
      - {path: /etc/vcn/users, source: users, live: true}
    # Also at each boot: accounts may have gone while the disks were parked.
    ready: [/usr/lib/vcn/accounts boot]
    reload: [/usr/lib/vcn/accounts]
  frontend:
    files:
      - {path: /usr/lib/vcn/homes, source: homes, mode: "0755"}
    seed:
      - {path: "/etc/vcn/keys/{{.User.Name}}", secret: key, mode: "0600", forEach: user, live: true}
      - {path: "/etc/vcn/keys/{{.User.Name}}.pub", secret: key.pub, forEach: user, live: true}
    firstRun: [homes.sh]
