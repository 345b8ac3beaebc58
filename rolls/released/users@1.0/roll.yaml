name: users
version: "1.0"
description: accounts, login keys, and passwordless ssh between the nodes
requires: [base]
secrets:
  - {name: key, kind: ssh-ed25519, per: user}
apply:
  "*":
    files:
      - {path: /etc/sudoers.d/vcn, source: sudoers, mode: "0440"}
      - {path: /etc/ssh/authorized_keys.d, dir: true}
    seed:
      - {path: "/etc/ssh/authorized_keys.d/{{.User.Name}}", source: authorized_keys, forEach: user}
  frontend:
    seed:
      - {path: "/home/{{.User.Name}}", dir: true, mode: "0700", owner: "{{.User.Name}}:{{.User.Name}}", forEach: user}
      - {path: "/home/{{.User.Name}}/.ssh", dir: true, mode: "0700", owner: "{{.User.Name}}:{{.User.Name}}", forEach: user}
      - {path: "/home/{{.User.Name}}/.ssh/id_ed25519", secret: key, mode: "0600", owner: "{{.User.Name}}:{{.User.Name}}", forEach: user}
      - {path: "/home/{{.User.Name}}/.ssh/id_ed25519.pub", secret: key.pub, owner: "{{.User.Name}}:{{.User.Name}}", forEach: user}
    firstRun: [skel.sh]
