// Package process looks after the operating system's process of vcnd. It sets the process's share of
// memory and processors, finds out whether a newer program is installed, and restarts into it.
// It also tells a shutdown of the machine from a stop of vcnd.
package process
