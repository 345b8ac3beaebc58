name: course
slot:
  start: 2030-12-02T09:00
  end: 2030-12-02T12:00
  zone: Europe/Berlin
  repeat: FREQ=WEEKLY;BYDAY=MO,WE;COUNT=20
  except: [2030-12-25]
workers:
  - {count: 4, upTo: 8, cpus: 16, devices: {a100: 2}, needs: [ib], dedicated: true, limits: {iops: 5000, diskRate: 200MiB, netRate: 1GiB}}
volumes: [{name: course, mount: /home}]
users:
  - name: alice
    keys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFww42rnJFnxFvwLTcBP342e4VxcULtOxmbzAdazSWkf alice@studio]
