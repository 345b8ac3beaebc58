package site

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
)

// The defaults of --now.
const (
	urgentLength = "15m"
	urgentWithin = "3m"
	urgentReason = "power failure"
)

// runShutdown is vcnctl host maintenance --all.
func runShutdown(ctx context.Context, a *app.App, f *maintenanceFlags) error {
	switch {
	case f.cancel && f.dryRun:
		return app.Usage("--cancel has no dry run", "vcnctl host maintenance --all shows what is planned.")
	case f.cancel:
		return endShutdown(ctx, a, f)
	case f.now || f.slot.Start != "":
		return planShutdown(ctx, a, f)
	case f.plans():
		return app.Usage("when shall the site shut down?", "Add --start TIME, or --now.")
	}
	list, err := listShutdowns(ctx, a)
	switch {
	case err != nil:
		return err
	case f.wait && len(list) == 0:
		return noShutdown()
	case f.wait:
		return awaitPowerOff(ctx, a, list[0])
	}
	return a.Print(api.List[api.Shutdown]{Items: list}, func() {
		if len(list) == 0 {
			fmt.Fprintln(a.Stdout, "No shutdown of the site is planned.")
		}
		for _, s := range list {
			printShutdown(a, s, "is")
		}
	})
}

func listShutdowns(ctx context.Context, a *app.App) ([]api.Shutdown, error) {
	return app.Ask(ctx, a, "the hosts", func(c *client.Client) ([]api.Shutdown, error) { return c.ListShutdowns(ctx) })
}

func noShutdown() error {
	return app.NotFound("no such shutdown of the site is planned", "vcnctl host maintenance --all shows those there are")
}

func shutdownRequest(a *app.App, f *maintenanceFlags) (api.ShutdownRequest, error) {
	req := api.ShutdownRequest{Slot: api.Slot{Start: api.StartAsap}, Reason: f.req.Reason, Within: f.within, Anyway: f.req.Anyway || f.now}
	if f.now {
		req.Reason = cmp.Or(req.Reason, urgentReason)
		req.Within = cmp.Or(req.Within, urgentWithin)
		if f.slot.End == "" {
			f.slot.Length = cmp.Or(f.slot.Length, urgentLength)
		}
	}
	if err := f.slot.Apply(a, &req.Slot); err != nil {
		return req, err
	}
	return req, slotFlagErrors(req.Validate())
}

func planShutdown(ctx context.Context, a *app.App, f *maintenanceFlags) error {
	req, err := shutdownRequest(a, f)
	if err != nil {
		return err
	}
	if err := confirmShutdown(ctx, a, f, req); err != nil {
		return err
	}
	if f.now && !f.dryRun {
		return shutDownNow(ctx, a, req, !f.noWait)
	}
	s, err := app.Ask(ctx, a, "the hosts", func(c *client.Client) (api.Shutdown, error) { return c.PlanShutdown(ctx, req, f.dryRun) })
	switch {
	case err != nil:
		return err
	case f.wait:
		return awaitPowerOff(ctx, a, s)
	case f.dryRun:
		return cmp.Or(a.Print(s, func() { printShutdown(a, s, "would be") }), shutdownRefusal(s, req))
	}
	return a.Print(s, func() { printShutdown(a, s, "is") })
}

// confirmShutdown asks at a terminal. For --now it asks no host first, because none may lead.
func confirmShutdown(ctx context.Context, a *app.App, f *maintenanceFlags, req api.ShutdownRequest) error {
	const declined = "the site is not shut down"
	if f.dryRun || f.yes || !a.AtTerminal() {
		return nil
	}
	if f.now {
		return a.Confirm(ctx, "Shut the whole site down now? Every cluster stops, with its jobs and logins.", declined)
	}
	s, err := app.Ask(ctx, a, "the hosts", func(c *client.Client) (api.Shutdown, error) { return c.PlanShutdown(ctx, req, true) })
	if err != nil {
		return err
	}
	if err := shutdownRefusal(s, req); err != nil {
		return err
	}
	question := fmt.Sprintf("Shut the whole site down from %s to %s? Every cluster that runs then stops, with its jobs and logins.", a.ClockTime(s.Start), a.ClockTime(s.End))
	effects := shutdownEffects(s)
	for i := 0; i < len(effects); i += 2 {
		if effects[i+1] != "" {
			question += "\n  " + effects[i] + ": " + effects[i+1]
		}
	}
	return a.Confirm(ctx, question, declined)
}

// shutdownRefusal returns the refusal that the hosts would give a request with this plan, or nil. It has their code,
// because that decides the exit status.
func shutdownRefusal(s api.Shutdown, req api.ShutdownRequest) error {
	hit := slices.Concat(s.Delays, s.Lapses)
	if len(hit) == 0 || req.Anyway {
		return nil
	}
	return &api.Problem{Status: http.StatusConflict, Code: api.CodeNoFit, Detail: "these bookings were to begin in that time: " + strings.Join(hit, ", "),
		Next: "Choose another time, or add --anyway: they begin late or not at all, and their owners are told."}
}

// shutdownEffects returns pairs of what happens and the clusters to which it does.
func shutdownEffects(s api.Shutdown) []string {
	return []string{"Stop and go on", strings.Join(s.Stops, ", "), "End meanwhile", strings.Join(s.Ends, ", "),
		"Begin late", strings.Join(s.Delays, ", "), "Lose their slot", strings.Join(s.Lapses, ", ")}
}

// shutDownNow begins a shutdown and, with wait, waits for it, all within the request's time.
func shutDownNow(ctx context.Context, a *app.App, req api.ShutdownRequest, wait bool) error {
	ctx, cancel := context.WithTimeout(ctx, req.StopTime())
	defer cancel()
	s, err := beginShutdown(ctx, a, req)
	if err == nil && !wait {
		return a.Print(s, func() { printShutdown(a, s, "is") })
	}
	if err == nil {
		err = awaitPowerOff(ctx, a, s)
	}
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return app.Conflict("the clusters are not known to have stopped within "+req.Within, "Power the hosts off all the same: each stops its own guests.")
	}
	return err
}

// beginShutdown asks until a leader answers. Other hosts of the UPS may have done it all, and be off by now.
func beginShutdown(ctx context.Context, a *app.App, req api.ShutdownRequest) (api.Shutdown, error) {
	note := a.NoteChanges()
	for range app.Poll(ctx, a.PollEvery) {
		s, err := app.Ask(ctx, a, "the hosts", func(c *client.Client) (api.Shutdown, error) { return c.PlanShutdown(ctx, req, false) })
		if !app.IsUnavailable(err) {
			return s, err
		}
		note("no leader answers; trying again")
		list, _ := listShutdowns(ctx, a) // a host without a leader answers from its own state
		if len(list) > 0 && list[0].Stage == api.ShutdownOff && time.Now().Before(list[0].End) {
			return list[0], nil
		}
	}
	return api.Shutdown{}, context.Cause(ctx)
}

// followShutdown tells what a shutdown waits for while it is in one of the stages. It returns an empty one when it is over.
func followShutdown(ctx context.Context, a *app.App, s api.Shutdown, stages ...api.ShutdownStage) (api.Shutdown, error) {
	note := a.NoteChanges()
	for again := range app.Poll(ctx, a.PollEvery) {
		if again {
			list, err := listShutdowns(ctx, a)
			if app.IsUnavailable(err) {
				note("no host answers; trying again")
				continue
			}
			if err != nil {
				return s, err
			}
			s = findShutdown(list, s)
		}
		switch {
		case !slices.Contains(stages, s.Stage):
			return s, nil
		case s.Stage == api.ShutdownPlanned:
			note("the clusters stop at %s", a.ClockTime(s.Start))
		case len(s.WaitsFor) > waitsNamed:
			note("%s; and more", strings.Join(s.WaitsFor[:waitsNamed], "; "))
		case len(s.WaitsFor) > 0:
			note("%s", strings.Join(s.WaitsFor, "; "))
		}
	}
	a.Note("the shutdown goes on; vcnctl host maintenance --all shows it")
	return s, context.Cause(ctx)
}

// waitsNamed is how many hold-ups a line of progress names.
const waitsNamed = 3

// findShutdown returns a shutdown as the list has it, or else the one under way that it has joined.
func findShutdown(list []api.Shutdown, s api.Shutdown) api.Shutdown {
	for _, o := range slices.Backward(list) {
		if o.ID == s.ID || o.Stage != api.ShutdownPlanned {
			return o
		}
	}
	return api.Shutdown{}
}

// awaitPowerOff succeeds once the power may go.
func awaitPowerOff(ctx context.Context, a *app.App, s api.Shutdown) error {
	s, err := followShutdown(ctx, a, s, api.ShutdownPlanned, api.ShutdownStopping)
	if err != nil {
		return err
	}
	if s.Stage != api.ShutdownOff {
		return app.Conflict("the shutdown has ended, and the clusters go on", "Leave the power on.")
	}
	return a.Print(s, func() { printShutdown(a, s, "is") })
}

// awaitShutdownEnd succeeds once the clusters go on.
func awaitShutdownEnd(ctx context.Context, a *app.App, s api.Shutdown) error {
	if _, err := followShutdown(ctx, a, s, api.ShutdownStopping, api.ShutdownOff, api.ShutdownStarting); err != nil {
		return err
	}
	return a.Print(s, func() { fmt.Fprintln(a.Stdout, "The shutdown is over. The clusters go on.") })
}

// endShutdown ends the shutdown that --start names, or else the one under way, or else the only one.
func endShutdown(ctx context.Context, a *app.App, f *maintenanceFlags) error {
	list, err := listShutdowns(ctx, a)
	if err != nil {
		return err
	}
	if f.slot.Start != "" {
		at, err := app.Moment("--start", f.slot.Start, a.Zone)
		if err != nil {
			return err
		}
		list = slices.DeleteFunc(list, func(s api.Shutdown) bool { return !s.Start.Truncate(time.Minute).Equal(at.Truncate(time.Minute)) })
	}
	if len(list) == 0 {
		return noShutdown()
	}
	s := list[0]
	if len(list) > 1 && s.Stage == api.ShutdownPlanned {
		return app.Usage(fmt.Sprintf("%d shutdowns are planned", len(list)), "Say which with --start: vcnctl host maintenance --all shows them.")
	}
	if err := a.WithClient(ctx, func(c *client.Client) error { return c.EndShutdown(ctx, s.ID) }); err != nil {
		return err
	}
	text := "The shutdown is ended. The clusters go on when the hosts are back."
	if s.Stage == api.ShutdownPlanned {
		text = fmt.Sprintf("The shutdown from %s to %s is cancelled.", a.ClockTime(s.Start), a.ClockTime(s.End))
	} else if f.wait {
		return awaitShutdownEnd(ctx, a, s)
	}
	return a.Print(s, func() { fmt.Fprintln(a.Stdout, text) })
}

func printShutdown(a *app.App, s api.Shutdown, verb string) {
	fmt.Fprintf(a.Stdout, "The site %s shut down from %s to %s: %s\n", verb, a.ClockTime(s.Start), a.ClockTime(s.End), app.OneLine(s.Reason))
	pairs := shutdownEffects(s)
	for _, text := range s.WaitsFor {
		pairs = append(pairs, "Held up", a.InReaderZone(text))
	}
	a.Pairs(pairs...)
	switch s.Stage {
	case api.ShutdownStopping:
		fmt.Fprintln(a.Stdout, "The clusters are stopping. Leave the power on.")
	case api.ShutdownOff:
		fmt.Fprintln(a.Stdout, "All clusters have stopped. The power may go.")
	case api.ShutdownStarting:
		fmt.Fprintf(a.Stdout, "The clusters go on when the hosts are back, at the latest at %s. Cordon a host that stays off.\n", a.ClockTime(s.GoesOnAt))
	}
}
