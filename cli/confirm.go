package cli

import (
	"bufio"
	"context"
	"fmt"
	"strings"

	"vcn/api"
)

// releaseQuestion asks whether a reservation shall go, and names what its owner loses.
// An owner who loses nothing is not asked: then the question is empty.
func (a *app) releaseQuestion(r api.Reservation, f releaseFlags) string {
	what := ""
	if f.purge && over(r.State) && r.Spec.HomeVolume() == "" {
		return "Release " + r.Name + "? It is " + string(r.State) + ". Now its homes are deleted for good."
	}
	switch r.State {
	case api.StateWaitlisted:
		what = "it is on the waitlist, and loses its place"
	case api.StateBooked:
		what = fmt.Sprintf("it is booked from %s to %s, and others may take that", a.clockTime(r.Start), a.clockTime(r.End))
	case api.StateParked:
		what = "it is parked: its disks, with all data on them, are deleted"
	case api.StateProvisioning:
		what = "it is being provisioned"
	case api.StateReady, api.StateActive:
		what = fmt.Sprintf("it runs with %s until %s: whoever is logged in is cut off, and its disks, with all data on them, are deleted", counted(len(r.Nodes), "node"), a.clockTime(r.End))
	case api.StateEnding:
		if r.ParkedUntil == nil && (r.Spec.AtEnd == nil || r.Spec.AtEnd.Action != api.EndPark) {
			return ""
		}
		what = "it is being parked: its disks, with all data on them, are deleted instead"
	default:
		return ""
	}
	if r.State == api.StateBooked && r.ParkedUntil != nil {
		what += "; its disks, with all data on them, are deleted"
	}
	if len(r.Spec.Volumes) > 0 && r.State != api.StateWaitlisted {
		what += "; its data volumes stay"
	}
	if name := r.Spec.KeptHomes(); name != "" && (r.Held || r.ParkedUntil != nil) {
		what += "; the homes stay, as the data volume " + name
	}
	if text := f.homesStay(r); text != "" {
		what += "; " + text
	} else if r.Spec.HomeVolume() == "" && (r.Held || r.ParkedUntil != nil) {
		what += "; the homes cannot be taken back"
	}
	return fmt.Sprintf("Release %s? Now %s.", r.Name, what)
}

// hasTerminal tells whether somebody can be asked: a script goes on without a question.
func (a *app) hasTerminal() bool {
	_, reads := terminal(a.stdin)
	_, sees := terminal(a.stderr)
	return reads && sees
}

// confirm asks at the terminal. Only the answers y and yes let the command go on; all
// others end it with declined.
func (a *app) confirm(ctx context.Context, question, declined string) error {
	fmt.Fprintf(a.stderr, "%s\n[y/N] ", printable(question))
	answer := make(chan string, 1)
	go func() { // reading cannot be interrupted: it ends with the process
		line, _ := bufio.NewReader(a.stdin).ReadString('\n')
		answer <- strings.ToLower(strings.TrimSpace(line))
	}()
	select {
	case <-ctx.Done():
		fmt.Fprintln(a.stderr)
		return context.Cause(ctx)
	case text := <-answer:
		if text == "y" || text == "yes" {
			return nil
		}
		return interrupted(declined, "Nothing has changed.")
	}
}
