// Package monitor has the commands that only look: top, events, explain and calendar.
package monitor
