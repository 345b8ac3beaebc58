// Command labd is the first and the lasting program of a lab machine: as init of
// its initial RAM disk it mounts the root, and under systemd it is the agent that
// runs commands as root and moves files for the host.
//
//	kernel ─▶ /init (labd, PID 1 of the initrd)
//	            modules ─▶ root on /dev/vda ─▶ lab0's address ─▶ /run/lab/{labd,config}
//	            ─▶ unit in /run/systemd/system ─▶ systemd becomes PID 1
//	systemd ─▶ labd agent ─▶ TCP port on lab0 ─▶ one command or file per connection
//
// Each command has a control group of its own. When the connection that asked for it
// ends early, the whole group is killed. When the command itself ends, what it left in
// the background lives on, as on any host.
//
// Decisions: docs/design/testing.md.
package main
