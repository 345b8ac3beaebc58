package plan

import (
	"cmp"
	"slices"
	"strings"

	"vcn/api"
	"vcn/fsm"
	"vcn/rolls/guestapi"
)

// usersOfFifthRelease can start a run, but its images may have the vcn-guest of release 0.5.
const usersOfFifthRelease = "users@1.4"

// withRunUser returns the run of a specification with its account named, so that no later change of accounts gives
// the command to somebody else.
func withRunUser(v *fsm.View, spec api.Spec, owner string) (*api.Run, error) {
	if spec.Run == nil {
		return nil, nil
	}
	run := *spec.Run
	run.User = cmp.Or(v.AccountMeant(spec.Users, run.User), spec.AccountOf(owner))
	if !slices.ContainsFunc(spec.Users, func(u api.User) bool { return u.Name == run.User }) {
		return nil, invalid("", []api.FieldError{{Field: "run.user", Value: run.User, Want: "one of the cluster's accounts"}})
	}
	return &run, nil
}

// checkRunRolls refuses rolls that cannot start a run, or cannot tell when its jobs are done.
func (d *draft) checkRunRolls() error {
	if d.spec.Run == nil {
		return nil
	}
	frontend := d.recipes[api.FrontendName].recipe
	refuse := func(detail, want string) error {
		return invalid(detail, []api.FieldError{{Field: "rolls", Value: strings.Join(d.spec.Rolls, " "), Want: want}})
	}
	if !slices.Contains(frontend.Abilities(), guestapi.Run) {
		return refuse("its rolls cannot start a command", "the roll users in version 1.4 or later")
	}
	needsSixthRelease := d.spec.Run.Variables || d.spec.Run.IgnoreFailedJobs
	if needsSixthRelease && slices.Contains(frontend.Names(), usersOfFifthRelease) {
		return refuse("its rolls cannot pass variables or ignore failed jobs", "the roll users in version 1.5 or later")
	}
	if roll := frontend.SchedulerWithoutJobsHook(); roll != nil {
		return refuse("the roll "+roll.ID()+" cannot tell when its queue is empty, so the cluster would end under its jobs", "slurm without a version, or no scheduler")
	}
	return nil
}
