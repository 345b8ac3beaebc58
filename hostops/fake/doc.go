// Package fake is a fake host: all of hostops in memory, with state, faults
// and delays. Agents, simulations and demonstrations run against it.
//
//	New(Config) ─▶ Host ─▶ Domains Guests Serials Networks Volumes Targets Initiators Images
//	                └ knobs: Fail, Delay, Hang, Heal; Crash, PowerOff, Pause, Reboot, Handle, Silence, SetJobs, …
//	hosts that share a Fabric check each other's iSCSI exports
//
// A fault strikes before anything is changed. The fake does no input or output, and all
// its time is package time's: inside a testing/synctest bubble it lives in virtual time.
//
// Decisions: docs/design/agent.md.
package fake
