// Command vcnd is the daemon that every physical host runs. This package has the flags and their
// help. Each command calls one room:
//
//	run ──▶ daemon      init, join, token ──▶ bootstrap      recover, restore ──▶ rescue
//	dev ──▶ dev         target ──▶ target                    adopt ──▶ admission
//	webhook-key ──▶ config
package main
