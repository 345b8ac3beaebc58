# Every field that vcnd.yaml had in this release. It is never changed.
name: h1
dataDir: /srv/vcn
address: 10.0.0.1
classes: [gateway, compute, storage]
failureDomain: rack1
api: {listen: "0.0.0.0:7443", names: [vcn.example.org]}
internal: {listen: "10.0.0.1:7444"}
gossip: {listen: "10.0.0.1:7445"}
storage: {driver: lvm, dir: /srv/volumes, volumeGroup: vg0, thinPool: pool, engine: embedded, writeThrough: true, portal: "10.0.0.1:3260", reserve: 2GiB}
network: {driver: vxlan, underlay: eth1, publicBridge: br-pub, mtu: 1400}
nodes:
  resolvers: [192.0.2.53]
  timeServers: [ntp.example.org]
  packageSources: ["deb http://mirror.example.org/debian bookworm main"]
images: {dir: /srv/images, cache: /srv/cache, init: /usr/bin/vcn-init, fetchNetns: /run/netns/uplink}
libvirt: {socket: /run/libvirt/libvirt-sock, accel: tcg}
initiator: qemu
capacity: {cpus: 4, memory: 8GiB, storage: 100GiB}
raft: {voters: 5, neverPeer: true, deadAfter: 40s}
dns: {zone: clusters.example.org, listen: "10.0.0.1:5353", nameServers: [ns1.example.org]}
install: {interface: eth2, packages: [firmware-bnx2x], packageFile: /srv/vcn.deb}
workerDelay: 2s
logLevel: warn
notify:
  mailCommand: [/usr/sbin/sendmail, -t, -i]
  mailFrom: vcn@example.org
  mailTimeout: 20s
  webhookAllow: [192.0.2.0/24]
  webhookDisabled: true
  webhookTimeout: 5s
  site: lab
  webhookCAFile: /srv/ca.pem
  secretFile: /srv/secret
