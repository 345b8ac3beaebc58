name: users
version: "1.1"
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
    ready: [/usr/lib/vcn/accounts]
    reload: [/usr/lib/vcn/accounts]
  frontend:
    seed:
      - {path: "/etc/vcn/keys/{{.User.Name}}", secret: key, mode: "0600", forEach: user, live: true}
      - {path: "/etc/vcn/keys/{{.User.Name}}.pub", secret: key.pub, forEach: user, live: true}
      - {path: "/home/{{.User.Name}}", dir: true, mode: "0700", owner: "{{.User.Name}}:{{.User.Name}}", forEach: user}
      - {path: "/home/{{.User.Name}}/.ssh", dir: true, mode: "0700", owner: "{{.User.Name}}:{{.User.Name}}", forEach: user}
      - {path: "/home/{{.User.Name}}/.ssh/id_ed25519", secret: key, mode: "0600", owner: "{{.User.Name}}:{{.User.Name}}", forEach: user}
      - {path: "/home/{{.User.Name}}/.ssh/id_ed25519.pub", secret: key.pub, owner: "{{.User.Name}}:{{.User.Name}}", forEach: user}
    firstRun: [skel.sh]
