address: 10.0.0.1
userAddress: 192.0.2.11
name: h1
classes: [gateway, compute, storage]
failureDomain: rack1
dataDir: /srv/vcn
api: {listen: "0.0.0.0:7443", names: [vcn.example.org]}
internal: {listen: "10.0.0.1:7444"}
gossip: {listen: "10.0.0.1:7445"}
storage: {class: fast, driver: lvm, volumeGroup: vcn, thinPool: vcn, engine: embedded, writeThrough: true, portal: "10.0.0.1:3260", reserve: 2GiB}
ceph: {monitors: [10.0.0.9, "10.0.0.10:3300"], pool: vcn, user: vcn, keyring: /etc/ceph/ceph.client.vcn.keyring, class: ceph, keyType: aes}
backup: {repository: "s3:https://s3.example.org/vcn", passwordFile: /etc/vcn/backup.password, environmentFile: /etc/vcn/backup.env, noPrune: true}
network: {driver: vlan, underlay: eth1, publicBridge: br-pub, mtu: 1400}
nodes:
  resolvers: [192.0.2.53]
  timeServers: [ntp.example.org]
  packageSources: ["deb http://deb.debian.org/debian bookworm main"]
  proxy: http://192.0.2.8:3128
  noProxy: [.example.org]
  conda:
    micromamba: https://mirror.example.org/micromamba
    sha256: abababababababababababababababababababababababababababababababab
    channels: [https://mirror.example.org/conda-forge]
  cran: https://mirror.example.org/cran
images: {dir: /srv/images, cache: /srv/cache, init: /usr/local/bin/vcn-init, sources: ["deb http://mirror.example.org/debian trixie main"], fetchNetns: /run/netns/uplink, buildMemory: 8GiB}
libvirt: {socket: /run/libvirt/libvirt-sock, accel: kvm, cpuMode: host-model, multifd: true, virtiofsd: /usr/libexec/virtiofsd}
initiator: qemu
capacity: {cpus: 16, memory: 56GiB, storage: 1TiB, iops: 200000, diskRate: 2GiB, netRate: 3GiB}
labels: [ib]
shares:
  - {name: genomes, path: /mnt/genomes, user: vcn-share, noCache: true}
devices:
  - {name: a100, match: "10de:20b5", addresses: ["0000:3b:00.0"], check: [/bin/sh, /etc/vcn/check-gpu], allowNoReset: true, allowNVSwitch: true}
raft: {voters: 5, neverPeer: true, deadAfter: 40s, keyFile: /etc/vcn/seal.key}
rate: {perCaller: 50, perAddress: 5000}
audit: {keep: 3y, size: 20GiB}
proxies: [192.0.2.8, 10.2.0.0/30]
workerDelay: 2s
rebootCommand: [/usr/local/sbin/flash-and-reboot, --quiet]
logLevel: warn
logFormat: json
install: {interface: eno3, packages: [firmware-bnx2x], packageFile: /srv/vcn.deb}
dns: {zone: clusters.example.org, listen: "192.0.2.11:53", nameServers: [ns1.example.org, ns2.example.org]}
catalogue: {add: [/etc/vcn/blueprints/stats.yaml], hide: [mpi], buildImages: true}
pages:
  site: {name: Example Computing Centre, logoFile: /etc/vcn/logo.svg, contact: hpc@example.org, help: "https://hpc.example.org/help"}
  listen: "0.0.0.0:443"
  url: https://vcn.example.org
  apps: vcn-apps.example
  acme:
    directory: https://acme.example.org/directory
    names: [vcn.example.org]
    mail: ops@example.org
    eabKeyID: kid-1
    eabKeyFile: /etc/vcn/eab.key
    caFile: /etc/vcn/acme-ca.pem
login:
  contact: hpc@example.org
  sessionFor: 12h
  provider:
    issuer: https://login.example.org/realms/staff
    name: Example University
    clientID: vcn
    clientSecretFile: /etc/vcn/client-secret
    caFile: /etc/vcn/provider-ca.pem
    scopes: [groups]
    groupsClaim: realm_access.roles
    operatorGroups: [hpc-staff]
    helpdeskGroups: [hpc-support]
    groupsFor: 30d
    trustedMailDomains: [example.org]
    skipUserinfo: true
    acr: [https://refeds.org/profile/mfa]
notify:
  mailCommand: [/usr/sbin/sendmail, -t, -i, -f, vcn@example.org]
  mailFrom: vcn@example.org
  operatorMail: hpc-admins@example.org
  mailTimeout: 20s
  webhookAllow: [chat.internal.example.org, 10.1.0.0/16]
  webhookDisabled: true
  webhookTimeout: 5s
  webhookCAFile: /etc/vcn/webhook-ca.pem
  secretFile: /etc/vcn/webhook.key
  site: lab
