# What the canned host answers, by path. The recordings depend on it: add paths, and change none.
# Null is not found. Ids equal names, because releases differ in which of the two they send.
/v1/reservations/mine: &mine
  id: mine
  name: mine
  project: studio
  state: booked
  start: "2030-11-01T08:00:00Z"
  end: "2030-11-01T16:00:00Z"
  nodes: [{name: frontend, role: frontend}, {name: compute-0, role: worker}]
  spec:
    name: mine
    project: studio
    slot: {start: "2030-11-01T08:00:00Z", for: 8h}
    workers: [{name: compute, count: 3}]
    users: [{name: alice, keys: [$KEY]}, {name: bob, keys: [$KEY]}]
/v1/reservations/mine/explain: {until: "2030-11-02T08:00:00Z", blocked: [another cluster]}
/v1/reservations/mine/usage: {history: {}}
/v1/reservations/groups:
  <<: *mine
  id: groups
  name: groups
  spec: {name: groups, workers: [{name: compute, count: 3}, {name: other, count: 1}]}
/v1/reservations/batch: {<<: *mine, id: batch, name: batch, run: {state: waiting}, spec: {name: batch, run: {command: [make]}}}
/v1/series/mine: {id: mine, name: mine, project: studio, zone: Europe/Berlin, reservations: [*mine]}
/v1/courses/mine: {id: mine, name: mine, project: studio}
/v1/courses/mine/links: {items: [{account: bob, path: /link}]}
/v1/volumes: {items: [&volume {id: mine, name: mine, project: studio, size: 1GiB, state: ready}]}
/v1/volumes/new: null
/v1/volumes/mine: *volume
/v1/volumes/scheduled: {<<: *volume, id: scheduled, name: scheduled, backups: {every: 1d, keep: 30}}
/v1/deleted-volumes: {items: [{<<: *volume, id: gone, name: gone, deleted: {}}]}
/v1/unknown-volumes: {items: [{id: mine, name: mine, host: mine, project: studio}]}
/v1/backups: {items: [{id: 4f2a91c74f2a91c7, project: studio, volume: mine, volumeId: mine}]}
/v1/hosts: {items: [{id: mine, name: mine, status: alive, ready: true, classes: [compute], maintenance: [{id: m1, start: "2030-12-01T08:00:00Z"}]}]}
/v1/policy: {holdMax: 15m, holdsMax: 3, parkMax: 90d, seriesMax: 100, waitMax: 10}
/v1/projects: {items: [{name: studio}]}
/v1/projects/mine: {name: mine, description: grant, quota: {cores: 64, devices: {h100: 1}, periods: &periods [{name: mine, from: "2032-01-01", until: "2032-02-01", cores: 8}]}}
/v1/project-default: {quota: {periods: *periods}}
/v1/projects/studio/members: {items: [{id: mine, subject: mine, account: mine, role: member, known: true, keys: 1}]}
/v1/tokens/self: {kind: project, project: studio}
/v1/me: {id: alice, profile: {account: alice, keys: [$KEY]}}
/v1/courses/running: {id: running, name: running, project: studio, account: mine}
/v1/workspaces/running_mine: {dates: [{reservation: running, name: running, usable: true}]}
/v1/tokens: {items: [{id: mine, kind: operator, created: "2030-01-01T00:00:00Z", expires: "2031-01-01T00:00:00Z"}]}
