package fsm

import (
	"encoding/hex"
	"encoding/json/v2"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/jobqueue"
	"vcn/internal/kept"
	"vcn/internal/vcpu"
)

var update = flag.Bool("update", false, "write golden files anew")

// samples has one of every command with every field set, so that the golden
// file shows its whole shape.
func samples() []Command {
	at := time.Date(2026, 12, 1, 9, 0, 0, 0, time.UTC)
	node := model.Node{Name: "frontend", Role: api.RoleFrontend, Group: "g", Appliance: "frontend", CPUs: 2, MemoryBytes: gib, OverheadBytes: 1, HomeBytes: 1,
		Devices: "a100=2", Labels: "ib", DiskClass: "fast", Dedicated: true, UEFI: true, Shares: "genomes", Closed: true, Limits: api.NodeLimits{IOPS: 100},
		DiskBytes: 4 * gib, Host: "a", Storage: "a", Volume: "v", Leaving: true, LeaveBy: at, LeaveDue: true, LeaveIndex: 2, Joining: true, LeftIndex: 3, Fenced: true, Loan: model.LoanOff, PrivateMAC: "52:54:00:00:00:01", PrivateIP: "10.64.0.1",
		PublicMAC: "52:54:00:00:00:02", PublicIP: "192.0.2.10", Generation: 1, State: model.NodeWaiting, Since: at, Message: "m",
		Lag: model.Lag{State: api.ConfigFailed, Why: "w", Index: 5, Due: at, Lasts: true}, Full: "f", Owed: at, Until: at, ToEnd: true, Quiet: true,
		NextSize: model.GuestSize{CPUs: 2, MemoryBytes: gib, OverheadBytes: 1}, FormerSize: model.GuestSize{CPUs: 3, MemoryBytes: gib, OverheadBytes: 1}, Resizes: 1,
		Power:   model.Power{Off: true, Restarts: 1, Cut: true, Last: "l", Index: 4, BackBy: at},
		Renewal: &model.Volume{Disk: model.Disk{ID: "w", User: "u", Secret: "0123456789ab"}}, Renewed: true, DiscardsDisk: true, Evict: true, Rehosted: [model.RehostedMax]time.Time{at, at, at}, Stays: "s",
		Migration: &model.Migration{From: "a", To: "b", Index: 9, Generation: 2, User: "u", Secret: "0123456789ab", Switched: true}, Cold: true, Netboot: true, LocalDisk: true, Stalls: 1, Successor: true, Unrenewed: "why", Queued: &model.Queued{ID: "x", User: "u", Secret: "0123456789ab", AtOnce: 1, Patience: time.Hour}}
	vol := model.Volume{Reservation: "r", Node: "frontend", Recipe: "rec", ImageDigest: "d",
		Disk: model.Disk{ID: "v", Host: "a", SizeBytes: 4 * gib, Generation: 1, User: "u", Secret: "0123456789ab", Made: true, Moves: 1, MovedFrom: "a", Awaits: "c"}}
	code := model.Code{Account: "anna", Admin: true, Hash: []byte("h"), Person: api.Identity{Name: "n", Login: "l", Mail: "m", Number: "1"}}
	contest := model.Contest{Short: []string{"a100"}, Stuck: true,
		Held: []model.HeldJob{{Need: jobqueue.Need{Workers: 4, Cores: 2, MemoryMiB: 512, GPUs: 1, Seconds: 60, Pool: "a100", On: "gpu-[0-7]", With: "gpu-0", Others: "1 1 0 0 60"}, Group: "gpu", Hosts: []string{"h1"}, Since: at, Borrows: true}}}
	scaling := model.Scaling{Reasons: []model.WaitReason{{Need: contest.Held[0].Need, Waiting: api.Waiting{Reason: "why"}}},
		Cutoffs:  []api.Cutoff{{Workers: []string{"gpu-1"}, Stop: at, Reason: "why"}},
		Failures: []model.GroupFailure{{Group: "gpu", Count: 2, Last: at, Cause: "not booting"}}}
	res := model.Reservation{Contest: contest, Scaling: scaling, ID: "r", Name: "lab", Project: "studio", Owner: "op", CoOwners: []string{"p"}, State: api.StateBooked, Outcome: api.StateEnded,
		Message: "m", Start: at, End: at.Add(time.Hour), Zone: "UTC", Grace: time.Minute, Provision: at, Lead: time.Minute, Asap: true, Created: at, ReadyAt: at, Closed: at,
		ReplacesDisks: true, UndeletePeriod: time.Hour, HomesDeleted: true, Trimmed: true, Opens: "s", Files: model.FileAccess{Asker: "p", Volume: "v", CutShort: "why"}, ByStaff: true, Access: model.Access{Weekly: time.Hour, After: time.Hour}, LingersUntil: at, WorkersOwed: at, Halt: model.Halt{Workers: 1, Frontend: 2}, Reprieve: model.Reprieve{From: at, Until: at, Cause: "why"},
		Run: model.Run{Status: api.RunStatus{State: api.RunFailed}, Attached: true, Over: true}, SocketsByMemory: true,
		Bound: true, Series: "s", Wait: &model.Wait{Earliest: at, Latest: at, Length: time.Hour, Passed: 1, Message: "m"}, Notices: []model.NoticeWork{{ID: "n", Text: "t", Zone: "UTC"}}, Warned: 1,
		Kept: true, ParkedAt: at, ParkedUntil: at, StopAt: at, FrontendStops: true, Rebuilding: true, WorkersWait: true, StallAt: at, NodesGone: true, Freed: []string{"c"}, Vacated: []model.Vacated{{Host: "a", Index: 9}},
		FormerRoom:  model.FormerRoom{Host: "a", Until: at},
		HeldNetwork: &model.HeldNetwork{VLAN: 100, Subnet: "10.64.0.0/24", PublicIP: "192.0.2.10", From: at, Until: at, Hosts: []string{"a"}, Index: 9},
		Plugs:       []model.Plug{{VolumeMount: api.VolumeMount{Name: "results", Mount: "/data", ReadOnly: true}, Stage: model.PlugUnsharing}},
		HomesStay:   true, Purge: true, EndIndex: 7, Spec: api.Spec{Name: "lab", Slot: api.Slot{Start: "asap", For: "1h"}}, VLAN: 100, Subnet: "10.64.0.0/24", FormerAddress: "192.0.2.11", HomeVolume: "thesis",
		Rollout: &model.Rollout{FrontendFirst: true, FrontendStays: "why", Patience: time.Hour, SparesScratch: true, Discard: []string{"login-0"}, Served: map[string]string{"worker": "rec"}, Told: "waiting"},
		Nodes:   []model.Node{node}, Users: []model.User{{Name: "alice", UID: 2000, Keys: []string{"k"}, Admin: true, Gone: true}}, Codes: []model.Code{code}, Left: map[string]api.Identity{"ben": code.Person}, LeftMembers: map[string]string{"ben": "p"}, Rolls: []string{"base@1"},
		Recipes: map[string]string{"frontend": "rec"}, Secrets: map[string][]byte{"munge/key": []byte("s")},
		Conditions: []api.Condition{{Type: "degraded", Message: "m", Since: at}},
		Phases:     []api.Phase{{Name: "images", Start: at, End: &at, Note: "n"}}, Modified: 9, Metered: at,
		Periods: []model.Period{{Start: at, End: at, Reason: "why", PlannedStart: at, PlannedEnd: at, Ran: model.Ran{Seconds: 1, NodeSeconds: 2, CPUSeconds: 3, MemoryMiBSeconds: 4}, Counted: at, Size: model.Size{Nodes: 1, CPUs: 2, MemoryBytes: 3}}}}
	want := ImageWant{Recipe: "rec", Appliance: "frontend", OS: "debian-13", Rolls: []string{"base@1"}, Packages: []string{"gfortran"}, Builder: "a", Unchecked: "why", Project: "studio", Edition: "2026-12-01T00:00:00Z", First: "rec-0", Ahead: true}
	host := testHost("a", api.ClassGateway, api.ClassStorage)
	host.FailureDomain, host.Network, host.Version, host.Registered = "rack1", "vlan", "0.1", at
	host.VolumeDriver, host.TargetEngine, host.Initiator = "lvm", "lio", "kernel"
	host.System, host.NoBuilds, host.UEFI = "rocky-9.5", "no apt", true
	host.StorageClass, host.SharesBlocks, host.Shared, host.Copies, host.StoreAddr, host.DrainRate = "fast", true, true, 3, "10.0.1.1", 1
	host.VolumeBytesMax = 60 << 40
	host.Labels, host.Devices = []string{"ib"}, []model.Device{{Pool: "a100", Address: "0000:3b:00.0", Card: true, Fault: "hot"}}
	host.Multifd = true
	host.EnforcesReach, host.Shares = true, []string{"genomes"}
	host.CellBytes = 4 * gib
	host.Pinnable, host.CoreThreads, host.CellThreads, host.Rates = 8, 2, 4, api.NodeLimits{IOPS: 1000}
	host.Away, host.Platform, host.Revision, host.ReserveBytes = at, "epyc", "microcode 0x1", 1
	host.GuestCPU, host.NoKVM = vcpu.Offer{Processor: "EPYC", Flags: "avx", QEMU: "7.2.22"}, "no svm"
	host.Status, host.StatusSince, host.Cordoned, host.Short = model.HostAlive, at, "c", "s"
	host.CordonedBy, host.CordonedAt = "op", at
	host.CordonCause = model.CordonCause{Operator: true, Maintenance: "m"}
	host.Cordons, host.SaidOff = []model.Cordon{{Owner: api.CordonByReboot, ID: "m", Reason: "r", By: "op", Since: at, Drains: true, Rate: 1}}, true
	host.Incarnation = 1
	host.Check = &api.HostCheck{ID: "k", Host: "a", Time: at, State: api.CheckFailed, Problems: []api.Finding{{Kind: api.FindingCheck, Problem: "p", Remedy: "r"}},
		Threads: 1, Figures: []api.CheckFigure{{Kind: api.FigureNetwork, Node: 1, Host: 2, Peer: "b"}},
		Link: &api.CheckLink{Peer: "b", Streams: 1, Workers: api.LinkFigures{LatencyNanoseconds: 2, MiBPerSecond: 3, MTU: 4}, Hosts: api.LinkFigures{MTU: 5}}}
	host.Room, host.NoBackups, host.NoStoreKey = model.StoreRoom{Level: api.RoomLow, FreeBytes: gib, Warning: "w"}, true, true
	host.NeverPeer = true
	host.UserAPI, host.Addresses, host.NoPublicBridge = "192.0.2.11:7443", []string{"10.0.0.1", "192.0.2.11"}, true
	host.NoFence, host.CephDaemons = "two sources", []string{"osd.0"}
	upkeep := model.Maintenance{ID: "m", Start: at, End: at.Add(time.Hour), Reason: "why", By: "op", CPUs: 1, MemoryBytes: 1, Reboot: true, SparesLater: true}
	host.Drained, host.Maintenance = at, []model.Maintenance{upkeep}
	turn := model.RebootTurn{Start: at, End: at.Add(time.Hour), Reserved: true, Restarts: true}
	host.Restarted = at
	nodes := []model.NodeName{{Reservation: "r1", Node: "frontend"}}
	rebootTimes := model.RebootTimes{NotBefore: at, Hours: "22-6", Zone: "UTC", Announces: true, Notice: time.Hour}
	host.Staying = nodes
	host.Boot = model.Boot{ID: "b2", Kernel: "6.1", PendingKernel: "6.2", PendingMicrocode: "0x2", CanReboot: true}
	host.Reboot = &model.Reboot{ID: "m", By: "op", Deadline: at, Disks: api.RebootDisksPause, Turn: turn, State: api.RebootFailed, Message: "why",
		RebootTimes: rebootTimes, Announced: nodes,
		Since: at, Index: 1, KeepsDrain: true, BootID: "b1", Accel: "kvm", Devices: "gpu=1"}
	binding, seats := Binding{Volumes: []model.Volume{vol}, Secrets: res.Secrets}, []model.Seat{{Host: "a", Storage: "b"}}
	schedule := model.Schedule{Every: time.Hour, Keep: 7, Missed: "why", Declined: true, Site: true, Since: at, Latest: at}
	init := sampleInit()
	init.Meta.Policy = Policy{Snapshots: schedule, Backups: schedule, ScheduleAfter: time.Hour, ExtraFor: time.Hour, KeepFree: 1, PatchWithin: time.Hour, RecordsMax: 1, LapseAfter: time.Hour, LapseOfInvited: true, BarNewPeers: true, Pack: true, KeepDeleted: time.Hour, IdleAfter: time.Hour, HoldMax: time.Hour, HoldsMax: 1, ParkMax: time.Hour, ParkBytes: 1, SeriesMax: 1, WaitMax: 1, DataBytes: 1, FreshImages: 24 * time.Hour, OS: "debian-13"}
	init.Meta.Pools.Added = []PoolRange{{LeasePublic, "198.51.100.10-198.51.100.19/24", "198.51.100.1"}}
	init.Meta.Pools.Retiring = []PoolRange{{LeasePublic, "198.51.100.20-198.51.100.29/24", "198.51.100.1"}}
	init.Meta.Pools.NAT = "10.63.252.0/22"
	init.Meta.Formed, init.Meta.Created = true, at
	token := model.Token{ID: "t", Kind: api.TokenProject, Project: "studio", Note: "n", Hash: []byte{1}, Created: at, Expires: at, Role: api.RoleViewer, Maker: "p", Author: "q", Replaces: "s", WarnedIndex: 1}
	init.Token = token
	session := model.Session{ID: "s-1", Person: "p", Client: "c", Hash: []byte{1}, Created: at, Expires: at, ACR: "2"}
	init.Meta.NewProjects = &api.Limits{}
	init.Meta.SnapshotKey = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"
	init.Meta.SnapshotKeyCA = "ca"
	checked := time.Unix(1900000000, 0).UTC()
	damage := &model.RepositoryDamage{Cause: "c", Packs: []string{"p"}, Backups: []string{"b"}, Volumes: []string{"p/v"}, States: true, Partial: true}
	init.Meta.Repository = &model.RepositoryCheck{Asked: checked, AskedAll: true, Tried: checked, Failure: "away", Read: checked, Part: 1, Parts: 2, Damage: damage}
	disks := []model.NodeDisk{{Node: "frontend", Disk: "v"}}
	patching := model.Patching{Restart: model.PatchRestart{Nodes: disks, At: at, Latest: at, Told: at, Reminded: true},
		Turns:    []model.PatchTurn{{NodeDisk: disks[0], Index: 5, Asked: at, Cleared: true, Booting: at}},
		Drops:    []model.PatchDrop{{Nodes: disks, Items: []api.Addition{{Kind: api.AdditionPackage, Name: "htop", Version: "1"}}, More: 1, Unknown: true, Told: at, From: at}},
		Warnings: []api.PatchWarning{{Cause: api.PatchStopped, Message: "m"}}}
	res.Patching = patching
	return []Command{
		init,
		HostRegister{host},
		HostStatusSet{Host: "a", Status: model.HostDead, Away: at},
		HostReport{Host: "a", Applied: 7, Objects: []model.Object{{Kind: model.KindImage, Label: model.DiskLabel{Project: "studio", Name: "course", Moves: 1, Scheduled: true}, Inventory: model.InventoryReport{Asked: 5, Digest: "d", Body: "{}"}, Repair: "its tap is back", Damaged: true, LostWrites: true, Queued: true, CutOff: "at noon: it was paused", Pause: "for 2s from noon", Blocked: true, BlockedBy: "d", Lasting: true, Unchanged: true, Lacks: true, CPU: vcpu.Guest{Model: "m", QEMU: "7.2.22", QEMUReplaced: true}, NoDisk: true, Output: "said", ID: "rec", Reservation: "r", Node: "n",
			Generation: 1, State: model.ObjReady, Message: "m", Digest: "d", SizeBytes: 1, BootOnly: true, Migration: 9, Config: api.ConfigFailed, Measured: true, Full: "f", ShareTrouble: "s", Outdated: true, Quiet: true, Transferring: true, Queue: "q", Workers: "w",
			Run: model.RunReport{State: api.RunFailed, Message: "m", Log: "l", ExitCode: 3, Started: true, Attached: true}}}},
		TokenCreate{Token: token, By: "op"},
		TokenRevoke{ID: "t", By: "op"},
		ReservationRelease{ID: "r", By: "op", Purge: true},
		ReservationFail{ID: "r", Message: "m"},
		ClockAdvance{},
		want,
		ImageAssign{"rec", "b"},
		ImageRetire{"rec"},
		ImageKeep{"rec", []string{"a", "b"}},
		ImageUpdatesNote{model.ImageUpdates{Recipe: "rec", Digest: "d", Against: "e", Checked: at, More: 1, MoreSince: at,
			Packages: []model.UpdatedPackage{{Name: "linux-image", From: "1", Kernel: true, Steps: []model.UpdateStep{{Version: "2", Since: at}}}}}},
		InventoryAsk{"r", []string{"frontend"}},
		JobsNote{Host: "a", Record: model.JobRecord{Reservation: "r", Taken: at, Final: true, Jobs: "ada|1\n"}},
		JobUseNote{Host: "a", Use: model.JobUse{Reservation: "r", Meter: 1, Figures: []model.JobFigure{
			{Day: 20800, UID: 2000, JobSeconds: model.JobSeconds{Cores: 60, MemoryMiB: 6000, Devices: map[string]int64{"a100": 30}}}}}},
		RollsRegister{[]model.Roll{{Name: "base", Version: "1", Digest: "d", Registered: at}}},
		Formed{},
		ReservationBook{Requested: model.Requested{Key: "k", RequestHash: []byte("h")}, Hold: "o", Taken: true, SameAccounts: true, Approved: &model.Decision{By: "op", Reason: "yes"}, Passed: []string{"q"}, Series: &model.Series{ID: "s", Name: "lab", Project: "studio", Owner: "op", CoOwners: []string{"p"}, Spec: res.Spec, Created: at,
			Ceiling: &model.Ceiling{From: "lab-2", Users: res.Spec.Users, AllMembers: true, Reach: []string{"none"}, ReachFrom: []string{"all"}, Expose: []string{"443"}, Volumes: res.Spec.Volumes}},
			Reservations: []model.Reservation{res}, Images: []ImageWant{want}, Bind: &binding},
		ReservationBind{ID: "r", Modified: 9, Seats: seats, Binding: binding},
		ReservationReseat{Moves: []Move{{"r", 9, seats}}, Why: "w"},
		ReservationClaim{ID: "r", Modified: 9, Start: at, End: at, Provision: at, Lead: time.Minute, Asap: true, Seats: seats, Passed: []string{"q"}, Bind: &binding},
		ReservationChange{ID: "r", Modified: 9, Changes: []model.FieldChange{{Field: "end", From: "a", To: "b"}}, Requested: model.Requested{Key: "k", RequestHash: []byte("h")}, By: "op", Name: "lab", Start: at, End: at, Provision: at, Lead: time.Minute, Grace: time.Minute, Asap: true, Zone: "UTC",
			Wait: res.Wait, Spec: res.Spec, Accounts: &AccountChanges{Remove: []string{"ben"}, Set: []api.User{{Name: "anna"}}}, Nodes: []model.Node{node}, Leave: []Leave{{"n", at, true}}, Rolls: res.Rolls, Recipes: res.Recipes, Images: []ImageWant{want}, Binding: binding, Reinstall: true, Rollout: res.Rollout},
		ReservationPark{ID: "r", By: "op", For: time.Hour},
		ReservationResume{ID: "r", Modified: 9, Requested: model.Requested{Key: "k", RequestHash: []byte("h")}, Spec: res.Spec, Start: at, End: at, Provision: at, Lead: time.Minute, Grace: time.Minute, Asap: true,
			Zone: "UTC", Seats: seats, Bind: &binding},
		HoldPlace{Instead: "i", SameAccounts: true, Asking: &model.Asking{By: "ana", Reason: "why", Beyond: []string{"quota"}, Home: true}, Hold: model.Hold{ID: "h", Approval: true, Seatless: true, UndeletePeriod: time.Hour, Project: "studio", Owner: "op", Requested: model.Requested{Key: "k", RequestHash: []byte("h")}, Reasons: []string{"why"}, Created: at, Expires: at, Offers: []model.HeldOffer{{ID: "o", Offer: api.Offer{ID: "o", Kind: "exact"}, Spec: res.Spec,
			Parts: []model.Promise{{Start: at, End: at, Provision: at, Lead: time.Minute, Grace: time.Minute, Nodes: []model.Node{node}}}}}}},
		HoldRelease{ID: "h", Denied: &model.Decision{By: "op", Reason: "no"}},
		PolicySet{Policy: Policy{Snapshots: schedule, Backups: schedule, ScheduleAfter: time.Hour, ExtraFor: time.Hour, KeepFree: 1, PatchWithin: time.Hour, RecordsMax: 1, LapseAfter: time.Hour, LapseOfInvited: true, BarNewPeers: true, Pack: true, KeepDeleted: time.Hour, IdleAfter: time.Hour, HoldMax: time.Hour, HoldsMax: 1, ParkMax: time.Hour, ParkBytes: 1, SeriesMax: 1, WaitMax: 1, DataBytes: 1, FreshImages: 24 * time.Hour, OS: "debian-13"}, By: "op"},
		NotifyDone{Index: 7, Reminded: at},
		NodePower{ID: "r", Requested: model.Requested{Key: "k", RequestHash: []byte("h")}, Nodes: []string{"frontend"}, Action: api.PowerRestart, Now: true, By: "op"},
		NodeReinstall{ID: "r", Requested: model.Requested{Key: "k", RequestHash: []byte("h")}, Volumes: binding.Volumes, Deadline: at, AtOnce: 1, Patience: time.Hour, Storage: "a", SkipHandover: true, Discard: []string{"n"}, By: "op"},
		VolumeCreate{Requested: model.Requested{Key: "k", RequestHash: []byte("h")}, ID: "d", Name: "course", Project: "studio", Owner: "op", Host: "a", SizeBytes: gib, Expires: at, From: "c", Backup: "4f2a91c7", Replaces: "e", Person: "p", BackupOf: "f", Scheduled: true, By: "op"},
		DiskMove{ID: "x", Volume: "d", Reservation: "r", Node: "n", To: "b", Rate: 1, Drain: true, By: "op", GiveWay: []Move{{"q", 9, seats}}},
		TransferCancel{ID: "x", By: "op"},
		VolumeBackup{ID: "x", Volume: "d", Host: "a", Scheduled: true, By: "op"},
		VolumeSchedule{ID: "d", Snapshots: &schedule, Backups: &schedule, Kind: model.TransferBackup, Missed: "why", Notify: true, By: "op"},
		WorkersProlong{ID: "r", Modified: 9, Ends: []WorkerEnd{{"compute-2", at}}},
		WorkersFollow{ID: "r", Modified: 9, Join: []model.Node{node}, Binding: binding, Prolong: []WorkerEnd{{"compute-2", at}}, Leave: []string{"compute-3"},
			Waiting: api.Waiting{Workers: 4, From: at, Reason: "why"}, Contest: contest, Scaling: scaling},
		IdleStep{ID: "r", Longer: time.Hour},
		ReservationKeep{ID: "r", By: "op"},
		ImageCheck{First: "rec", Recipe: "later", Edition: "2026", Builder: "a"},
		PatchStep{ID: "r", Modified: 7, Patching: patching, Why: "it collides",
			Disk: model.Disk{ID: "v", Host: "a", SizeBytes: 1, Generation: 1, User: "u", Secret: "s", Made: true, Moves: 1, MovedFrom: "a", Awaits: "c"}},
		PatchMove{ID: "r", At: at, By: "op"},
		RefusalNote{api.RefusedRequest{Time: at, Project: "studio", Name: "lab", Start: at, Seconds: 60, Frontend: api.NodeShape{CPUs: 1}, Workers: []api.WorkerGroup{{Count: 1, UpTo: 2}}, Waited: true}},
		VolumeChange{ID: "d", Modified: 9, SizeBytes: gib, Expires: at, By: "op"},
		VolumeDelete{ID: "d", By: "op", Purge: true, Cause: api.CauseRoom, Modified: 9},
		VolumeUndelete{ID: "d", Name: "course", Expires: at, Overbook: true, By: "op"},
		VolumeAdopt{Host: "a", ID: "d", Name: "course", Project: "studio", Owner: "op", By: "op"},
		VolumeDiscard{Host: "a", ID: "d", By: "op"},
		BackupsExpire{Volume: "d", Name: "course", Backups: []string{"4f2a91c7"}},
		GoneVolumesForget{IDs: []string{"d"}},
		PruneAsk{Volume: "d", Name: "course", Project: "studio", Forgets: "4f2a91c7"},
		PruneDone{Volumes: []string{"d"}, Began: 7},
		TransferTimeout{ID: "x", Index: 7, After: time.Hour},
		BackupsNote{Volume: "d", Surplus: []string{"4f2a91c7"}, Keep: 7, Missing: "5e3b82d8", SavedAs: "6d4c73e9", Saved: at},
		RollAdd{model.AddedRoll{Project: "studio", Name: "render", Version: "1.2", Digest: "d", Requires: []string{"base"}, Archive: []byte("a"), Added: at, By: "op", Owner: "p"}},
		RollRemove{Project: "studio", Name: "render", Version: "1.2", By: "op"},
		ImageImport{Recipe: "r", Digest: "d", Host: "a", Name: "rocky", Project: "studio", By: "op", Owner: "p", DiskBytes: 2, SizeBytes: 1, Firmware: api.FirmwareBoth},
		ImageRemove{Name: "rocky", Project: "studio", By: "op"},
		NodesMove{Reservation: "r", Modified: 9, Moves: []NodeMove{{"frontend", "b", "u", "0123456789ab", "c", "v"}}, Stays: []NodeStay{{"n", "w"}}, Restarts: []NodeStay{{"m", "w"}}, GiveWay: []Move{{"q", 9, seats}}, CrossesMaintenance: true, Abandons: []string{"n"}, Why: "w"},
		CodesChange{ID: "r", New: []model.Code{code}, End: []string{"ben"}, By: "op"},
		FormatRaise{},
		HomeSet{HomeOwner: model.HomeOwner{Volume: "d", Person: "p", Shared: true}, Modified: 9, By: "op"},
		HandOver{Course: "r", Volume: "d", From: "p", To: "q", EndsHome: true, By: "op"},
		CoOwnersChange{Course: "r", Volume: "d", Add: []string{"p"}, Remove: []string{"q"}, By: "op"},
		PersonRemove{Person: "p", By: "op"},
		RoomBorrow{Reservation: "r", Modified: 9, Move: NodeMove{"frontend", "b", "u", "0123456789ab", "c", "v"}, Lenders: []string{"n"}},
		TokensWarn{IDs: []string{"t"}},
		SessionsUse{Uses: []SessionUse{{ID: "s-1", Time: time.Unix(1e9, 0).UTC()}}},
		ResizeCancel{Reservation: "r", Modified: 9},
		VolumeInherit{ID: "d", Snapshots: &schedule, Backups: &schedule},
		ImageDamageNote{Host: "a", Recipe: "r", Digest: "d", File: "root.img", Found: checked, Disks: []string{"v"}},
		RepositoryCheckAsk{All: true, By: "ada"},
		RepositoryCheckNote{Asked: checked, Part: 1, Parts: 2, Failure: "away", Damage: damage},
		RoomReturn{Reservation: "r", Modified: 9, Moves: []NodeMove{{"n", "b", "u", "0123456789ab", "c", "v"}}},
		DataReprieve{Until: time.Date(2027, 1, 12, 8, 0, 0, 0, time.UTC), Clusters: []Unreachable{{"r", "why"}}, Volumes: []Unreachable{{"dv-1", "why"}}},
		FrontendRebuild{Reservation: "r", Modified: 9, Storage: "c", Volume: "v", User: "u", Secret: "0123456789ab"},
		VolumeRefill{Requested: model.Requested{Key: "k", RequestHash: []byte("h")}, Volume: "d", Host: "c", Transfer: "x", Backup: "b", BackupOf: "e", From: "f", By: "op"},
		LossNote{Volume: "d", Modified: 9, Quiet: true,
			Loss: model.Loss{Host: "a", Since: at, Backup: "b", Saved: at, Failed: []string{"c"}, Restore: true, Waits: "w", ChooseBy: at, Warned: true}},
		FenceConfirm{Reservation: "r", Modified: 9, Hosts: []string{"a"}},
		PersonAdmit{Person: "p", By: "op"},
		HostPeerSet{Host: "a", Allow: true, Reason: "why", By: "op"},
		HostCordon{Maintenance: "m", Host: "a", Off: true, Reason: "why", By: "op", Was: "fan"},
		HostDrain{Staying: nodes, Host: "a", Off: true, Reason: "why", By: "op", Maintenance: "m1", Rate: 1},
		MaintenanceSet{Host: "a", Maintenance: upkeep},
		MaintenanceEnd{Host: "a", ID: "m", By: "op"},
		RebootsPlan{Hosts: []PlannedReboot{{Host: "a", ID: "m", Turn: turn, Announced: nodes}}, Deadline: at, Disks: api.RebootDisksPause, By: "op", RebootTimes: rebootTimes},
		RebootStep{Host: "a", Index: 1, To: api.RebootFailed, Turn: turn, Message: "why", Announced: nodes, Staying: nodes},
		RebootStopNodes{Host: "a", Index: 1},
		RebootsCancel{By: "op"},
		ShutdownSet{Maintenance: upkeep, Within: time.Minute},
		ShutdownEnd{ID: "m", By: "op"},
		HostForget{Host: "a", Reason: "why", By: "op", Notice: "n", KeepsClusters: true, Restore: true, Backups: []LatestBackup{{"d", "b", at}}},
		GroupFounded{Era: 1, From: at},
		RemovalsAllow{By: "op"},
		RecoveryNote{Awaited: []string{"h1"}, Absent: []string{"h2"}, Differences: []api.Difference{{Kind: "cluster", Project: "studio", Name: "lab", Found: "f", Action: "a"}}, More: 1, Problem: "p"},
		RecoveryAllow{By: "op", Without: []string{"b"}},
		RecoveryMerge{Offset: 1, Part: []byte("}"), Last: true},
		RecoveryEnd{},
		SnapshotKeySet{PublicKey: "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08", Replace: true, By: "op", CA: "ca"},
		PoolsChange{Ranges: init.Meta.Pools.Added, Remove: true, By: "op"},
		PoolsRetire{Ranges: init.Meta.Pools.Retiring, By: "op"},
		PoolGatewaySet{Gateway: "192.0.2.254", By: "op"},
		RunEnd{ID: "r"},
		MemberSet{Member: model.Member{Project: "studio", Person: "p", Role: api.RoleViewer, Issuer: "i", Subject: "s", Budgets: []api.Budget{{Hours: 9, Per: "week"}}}, By: "op", KeepManager: true},
		AccountsFollow{ID: "r", For: []string{"ann"}, Binding: binding},
		HostCopyRefused{Host: "a", Address: "10.0.0.9:7444"},
		HostShutdownNote{Host: "a"},
		HostCheckNote{Host: "a", Check: *host.Check},
		NetworkFaultNote{Reservation: "r", Host: "a", Fault: "f"},
		CourseAccessSet{Course: "s", Access: res.Access, By: "op"},
		OpeningEnd{ID: "r", End: at, Why: "w"},
		HostPinSet{Host: "a", Key: "k", Has: 2},
		RotationStep{From: 2, To: api.PhaseOffer, Next: model.SiteKeys{CACert: []byte("c"), CAKey: []byte("k"), GossipKey: []byte("g")}, Link: []byte("l"), By: "op"},
		ProjectSet{Project: model.Project{Name: "studio", NoSiteBackups: true, Weight: 3, Description: "d", Suspended: "unpaid", Quota: api.Quota{Cores: new(64), Longest: "30d"},
			Reach: []string{"none"}, ReachFrom: []string{"all"}, Shares: []string{"genomes"},
			Budgets: []api.Budget{{Hours: 5000, Per: "month"}}, Groups: []api.GroupRule{{Group: "g", Role: api.RoleViewer}}, Created: at, Modified: 9},
			Members: []model.Member{{Project: "studio", Person: "p", Issuer: "i", Subject: "s", Role: api.RoleManager, Budgets: []api.Budget{{Hours: 500, Per: "month"}}}}, SetMembers: true, Was: 9, By: "op"},
		SessionBegin{Session: session, From: "s-0", Claims: &Claims{"https://id.example.org", "ana", "Ana", "ana@example.org", []string{"g"}, true, true, time.Hour, true, "2"}, Account: "ana"},
		SessionEnd{Person: "p", ID: "s-1"},
		ProfileSet{Person: "p", Account: "ana", Keys: []string{"k"}},
		InvitationSet{Invitation: model.Invitation{Project: "studio", Name: "ana", Role: api.RoleViewer, Provider: true, Again: true, Operator: true, Maker: "p", Author: "q", Shown: "Ana", Hash: []byte{1}, By: "op", Expires: at}, Revoke: true},
		InvitationAccept{Hash: []byte{1}, Person: "p", Session: &session, Account: "ana"},
		LinksChange{Course: "s", Make: []NewLink{{"anna", "c"}}, Replace: []NewLink{{"ben", "d"}}, Revoke: []string{"carl"}, Mail: []string{"anna"}, Again: true, By: "op"},
		LinkUsed{Course: "s", Account: "anna", Created: at},
		LinkMailed{Course: "s", Account: "anna", Asked: at, Why: "w", Later: true},
		PeopleEdit{Course: "s", People: []NewIdentity{{Holder: model.Holder{Account: "anna", Person: code.Person, Member: "p"}, Person: code.Person, Code: "c"}}, By: "op"},
		AccountKeysSet{Course: "s", Holder: model.Holder{Account: "anna", Person: code.Person, Member: "p"}, Keys: []string{"k"}, By: "op"},
		OutageNote{},
		PriceSet{Change: api.PriceList{From: at, Currency: "EUR", Rates: map[string]string{"cores": "0.02"}}, By: "op"},
		ProjectRemove{Name: "studio", By: "op"},
		AccessRevoke{Checked: true, Revocations: []model.Revocation{{Time: at, Change: model.AccessChange{
			PeerBar: &model.PeerBar{Host: "a", Cause: model.BarredByOperator, Reason: "why", By: "op", Since: at}, BarNewPeers: true,
			Home:    &model.HomeOwner{Volume: "d", Person: "p", Shared: true},
			Owners:  model.Owners{Owner: "p", CoOwners: []string{"q"}},
			Grant:   model.Grant{Kind: model.GrantKey, Project: "studio", Object: "r", Account: "anna", Item: "00"},
			Left:    model.Extent{Role: api.RoleViewer, Rules: []string{"none"}, Opening: model.Access{Weekly: time.Hour, After: time.Hour}},
			Host:    &model.Forgotten{ID: "h", Name: "host1", Time: at, Reason: "stolen", By: "op", Notice: "n"},
			Narrows: true, Suspended: "abuse", Removed: true, SnapshotKey: "00",
		}}}},
		ProjectDefaultSet{Limits: api.Limits{Quota: api.Quota{Clusters: new(2)}, Budgets: []api.Budget{{Hours: 10, Per: "week"}},
			Reach: []string{"none"}, ReachFrom: []string{"192.0.2.0/24"}}, By: "op"},
	}
}

// TestCommandsAreWhatTheyWere pins every number with its name and the shape of
// its data. A line may be added; one that changed breaks the logs of running
// clusters.
func TestCommandsAreWhatTheyWere(t *testing.T) {
	var b strings.Builder
	seen := map[Type]bool{}
	for _, c := range samples() {
		data, err := Encode(c, epoch)
		if err != nil {
			t.Fatal(err)
		}
		seen[typeOf(c)] = true
		fmt.Fprintf(&b, "%d %s %s %s\n", typeOf(c), registry[typeOf(c)].name,
			hex.EncodeToString(data[:entryHeaderBytes]), data[entryHeaderBytes:])
	}
	for _, n := range types() {
		if !seen[n] {
			t.Errorf("type %d (%s) has no sample", n, registry[n].name)
		}
	}
	path := filepath.Join("testdata", "commands.golden")
	if *update {
		if err := os.MkdirAll("testdata", 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(b.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if b.String() != string(want) {
		t.Errorf("commands changed; got\n%s\nwant\n%s", b.String(), want)
	}
}

// TestGoldenCommandsAreStillRead decodes the samples of this program and of each release, without loss.
func TestGoldenCommandsAreStillRead(t *testing.T) {
	text, err := os.ReadFile(filepath.Join("testdata", "commands.golden"))
	if err != nil {
		t.Fatal(err)
	}
	readSamples(t, text)
	kept.Each(t, func(t *testing.T, _ string, released []byte) { readSamples(t, released) })
}

func readSamples(t *testing.T, text []byte) {
	for _, line := range strings.Split(strings.TrimSpace(string(text)), "\n") {
		f := strings.SplitN(line, " ", 4)
		head, err := hex.DecodeString(f[2])
		if err != nil {
			t.Fatal(err)
		}
		cmd, stamp, err := decode(append(head, f[3]...))
		if err != nil {
			t.Fatalf("%s %s: %v", f[0], f[1], err)
		}
		if got := reflect.TypeOf(cmd).Name(); got != f[1] || !stamp.Equal(epoch) {
			t.Errorf("line of %s was read as %s of %s", f[1], got, stamp)
		}
		if again, err := json.Marshal(cmd, jsonOptions); err != nil || string(again) != f[3] {
			t.Errorf("%s loses something: %s, %v", f[1], again, err)
		}
	}
}

// TestSamplesSetEveryField makes sure that a new field shows in the golden
// file.
func TestSamplesSetEveryField(t *testing.T) {
	for _, c := range samples() {
		unset(t, fmt.Sprintf("%T", c), reflect.ValueOf(c))
	}
}

func unset(t *testing.T, path string, v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		if v.Type() == reflect.TypeFor[time.Time]() || v.Type().PkgPath() == "vcn/api" {
			return
		}
		for i := range v.NumField() {
			unset(t, path+"."+v.Type().Field(i).Name, v.Field(i))
		}
	case reflect.Slice:
		if v.Len() == 0 {
			t.Errorf("%s is not set", path)
		} else if v.Type().Elem().Kind() == reflect.Struct {
			unset(t, path+"[0]", v.Index(0))
		}
	default:
		if v.IsZero() {
			t.Errorf("%s is not set", path)
		}
	}
}
