// Package control is what the leader does. It answers requests, and carries out what is due.
// On a host that does not lead it only answers questions: offers without a hold, explanations,
// the calendar. Requests about persons, sessions and memberships go to daemon/people.
//
//	httpapi ──Reserve, Change, Offers, Park …──▶ commit ──▶ plan.Propose ──▶ Proposal{Steps}
//	                                               ▲  │                        │
//	              again, if the state has moved ───┘  └── each Command ──▶ Applier (Raft) ──▶ fsm
//
//	tasks.go, one table ──▶ RunLeader (real time), Step (the simulator), Begin (test/world)
//	   clockwork    the next deadline is due          ──▶ ClockAdvance
//	   reseat       promises on hosts out of use      ──▶ ReservationReseat
//	   binder       provisioning has to begin         ──▶ ReservationBind
//	   waitlist     something was booked or freed     ──▶ ReservationClaim
//	   autoscale    jobs wait, or workers are idle    ──▶ WorkersFollow, WorkersProlong
//	   idle         a cluster is idle for too long    ──▶ IdleStep
//	   runs         a run has finished                ──▶ RunEnd
//	   openings     an opening or access to files is idle, or ends soon  ──▶ OpeningEnd, ReservationChange, AccountsFollow
//	   hostwatch    gossip, with hysteresis           ──▶ HostStatusSet, Formed, FormatRaise, RotationStep
//	   rehost       nodes of lost hosts               ──▶ FrontendRebuild, NodesMove, ResizeCancel, RoomBorrow, RoomReturn, FenceConfirm
//	   maintenance  a maintenance is near or over     ──▶ HostDrain, HostCordon
//	   reboots      a host is free, empty or back     ──▶ RebootStep, RebootStopNodes
//	   drain, disks nodes and disks of drained hosts  ──▶ NodesMove, DiskMove
//	   disks        a transfer makes no progress      ──▶ TransferTimeout
//	   schedules    snapshots and backups are due     ──▶ VolumeInherit, VolumeCreate, VolumeBackup, VolumeDelete
//	   backups      backups have expired or are missing ──▶ BackupsNote, BackupsExpire, PruneAsk, PruneDone, GoneVolumesForget
//	   losses       volumes of forgotten hosts        ──▶ VolumeRefill, LossNote
//	   reprieves    data that expires is out of reach ──▶ DataReprieve
//	   purges       a store lacks disk space          ──▶ VolumeDelete, TransferCancel
//	   builds, ahead  builders are stuck or dead; the site is idle  ──▶ ImageAssign, ImageKeep, ReservationFail, ImageWant
//	   ageing       images or booked rolls are old    ──▶ ImageWant, ImageRetire, ReservationChange
//	   updates, patching  the mirror or nodes have updates  ──▶ ImageUpdatesNote, ImageCheck, PatchStep
//	   accounts, sessions  roles, profiles and requests of people  ──▶ AccountsFollow, SessionsUse
//	   tokens, tell tokens expire; people must be told ──▶ TokensWarn, Notifier, NotifyDone
//	   linkmail     personal links that are to go out ──▶ LinkMailer, LinkMailed
//
// Every request that is decided on a snapshot takes the same road: commit.go. A use case reads its
// request, makes a plan.Ask or a command, and commits it; a dry run previews that Ask, or runs the use case on a copy (dryrun.go).
// The first command after an outage of the site is preceded by an OutageNote: outage.go.
// Refusals of the planner and of the state machine become an *api.Problem in problems.go. docs/design/control.md has the reasons.
package control
