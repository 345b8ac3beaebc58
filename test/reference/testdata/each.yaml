name: lab
slot: {start: 2030-12-02T09:00+01:00, for: 3h}
workers: [{count: 1, extraOnly: true, upTo: 4}]
users:
  - name: alice
    keys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFww42rnJFnxFvwLTcBP342e4VxcULtOxmbzAdazSWkf alice@studio]
each:
  - name: bob
    keys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBl1pYMhCqDMwL6UVbBhQjE5oFqXW2c5Yy0mcWb0rH9T bob@home]
    admin: true
    link: true
