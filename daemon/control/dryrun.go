package control

import (
	"context"
	"errors"
	"log/slog"

	"vcn/fsm"
	"vcn/fsm/model"
)

// errDryRun is returned by whatever would act outside the state during a dry run.
var errDryRun = errors.New("a dry run does not act outside the state")

// OnCopy returns a Control for one dry run, and the private copy of the state that it works on. It decides as c does,
// but its commands change only the copy.
//
// It runs no tasks, has a memory and a planner of its own, and gets only those parts of the Config that read. So it
// cannot send mail, change the repository, or leave anything behind in c.
func (c *Control) OnCopy() (*Control, fsm.DryRun) {
	from := c.cfg
	state := copiedState{from.State.View().DryRun(), from.State}
	cfg := Config{
		Applier: state, State: state, Log: slog.New(slog.DiscardHandler),
		Issuer: from.Issuer, Site: from.Site, OperatorMail: from.OperatorMail, Catalog: from.Catalog, BuildAhead: from.BuildAhead,
		Members: from.Members, HostFault: from.HostFault, Errors: from.Errors, Now: from.Now, LiveHosts: from.LiveHosts, Lead: from.Lead,
		Packages: from.Packages, Installed: from.Installed, Sizes: from.Sizes, ImagePackages: from.ImagePackages, Backups: from.Backups,
	}
	// Requests are refused if the site lacks these, so the copy needs stand-ins.
	if from.Notifier != nil {
		cfg.Notifier = silentNotifier{from.Notifier}
	}
	if from.MailLink != nil {
		cfg.MailLink = func(context.Context, LinkMail) error { return errDryRun }
	}
	if from.ForgetBackups != nil {
		cfg.ForgetBackups = func(context.Context, []string) error { return errDryRun }
	}
	if from.CheckBackups != nil {
		cfg.CheckBackups = func(context.Context, int, int, []string) (*model.RepositoryDamage, error) { return nil, errDryRun }
	}
	trial := newControl(cfg)
	trial.clock, trial.started = c.clock, c.started
	trial.termIsNew.Store(c.termIsNew.Load())
	return trial, state.DryRun
}

// copiedState is the State and the Applier of a dry run.
type copiedState struct {
	fsm.DryRun
	original State
}

func (s copiedState) Apply(_ context.Context, entry []byte) (any, uint64, error) {
	result := s.ApplyEntry(entry)
	return result, s.View().Index(), nil
}

// RecordSizes returns the sizes in the original state, because a copy does not measure its records.
func (s copiedState) RecordSizes(project string) fsm.RecordSizes {
	return s.original.RecordSizes(project)
}

// silentNotifier checks receivers, and sends nothing.
type silentNotifier struct{ Notifier }

func (silentNotifier) Tell(Telling) error { return errDryRun }
