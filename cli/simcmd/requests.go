package simcmd

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
	"vcn/cli/simulate"
	"vcn/cli/simulate/swf"
)

// calendarRequests returns a request for each reservation that the hosts know, and for each that they have refused.
func calendarRequests(ctx context.Context, a *app.App, o simulate.TraceOptions) ([]simulate.Request, error) {
	list, err := app.Ask(ctx, a, "the reservations", func(c *client.Client) ([]api.Reservation, error) { return c.Reservations(ctx, "", true) })
	if err != nil {
		return nil, err
	}
	if !a.Operator {
		a.Note("this token shows one project's reservations only: what others hold is not replayed, so the answer is better than the truth")
	}
	options := simulate.CalendarOptions{Wait: o.Wait, From: o.From, Until: o.Until}
	r := simulate.Calendar(list, options)
	if r.Cancelled > 0 {
		a.Note("%d cancelled reservations are left out", r.Cancelled)
	}
	if a.Operator {
		waste, err := app.Ask(ctx, a, "the refused requests", func(c *client.Client) (api.Waste, error) { return c.Waste(ctx, api.WasteWeeksMax) })
		if err != nil {
			return nil, err
		}
		r.Requests = append(r.Requests, simulate.Refused(waste.Refused, a.Now(), options)...)
	}
	if len(r.Requests) == 0 {
		return nil, fmt.Errorf("%w: there are no reservations to replay", simulate.ErrInvalid)
	}
	return r.Requests, nil
}

// traceRequests returns a request for each job of a trace.
func traceRequests(ctx context.Context, a *app.App, path string, o simulate.TraceOptions) ([]simulate.Request, error) {
	in, closeTrace, err := openTrace(ctx, a, path)
	if err != nil {
		return nil, err
	}
	defer closeTrace()
	t, err := simulate.ReadTrace(in, o)
	if err != nil {
		return nil, err
	}
	if t.Skipped > 0 {
		a.Note("%d jobs are left out: they have no processors, or never ran", t.Skipped)
	}
	if u := t.Unreadable; u.Count > 0 {
		a.Note("lines that cannot be read are left out: there are %d. The first is %s", u.Count, lineFault(u.First))
	}
	if t.Unlimited > 0 {
		a.Note("jobs without a time limit ask for as long as they ran: there are %d", t.Unlimited)
	}
	if len(t.Requests) == 0 {
		return nil, fmt.Errorf("%w: there are no jobs to replay", simulate.ErrInvalid)
	}
	return t.Requests, nil
}

// simulateProblem returns err as people can read it, if what they gave is wrong.
func simulateProblem(err error) error {
	var line *swf.Error
	switch {
	case errors.As(err, &line):
		p := api.Invalid("invalid trace: "+lineFault(line), nil)
		p.Next = "It has to be in the Standard Workload Format, version 2.2, plain or compressed by gzip, or the output of: " + swf.SacctCommand
		return p
	case errors.Is(err, simulate.ErrInvalid):
		return api.Invalid(strings.TrimPrefix(err.Error(), simulate.ErrInvalid.Error()+": "), nil)
	}
	return err
}

// lineFault says what is wrong with a line. It hides secrets, because the file may be another one by mistake.
func lineFault(line *swf.Error) string {
	shown := *line
	shown.Value = api.Hide(line.Value)
	return shown.Error()
}
