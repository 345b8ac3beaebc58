package rescue

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"vcn/cluster"
	"vcn/daemon/config"
	"vcn/daemon/identity"
	"vcn/fsm"
)

// RecoverOptions are the operator's.
type RecoverOptions struct {
	// Older goes on although another host that answers has a newer state.
	Older bool
}

// PlanRecovery reads what this host has of the state, and asks the other hosts where they
// stand. vcnd must be stopped here. It is ErrNotLost while the other voters have a majority.
func PlanRecovery(ctx context.Context, c config.Config, o RecoverOptions) (*Plan, error) {
	r, id, err := openPlan(c)
	if err != nil {
		return nil, err
	}
	left, err := cluster.ReadRemains(r.conf)
	if errors.Is(err, cluster.ErrNoRemains) {
		return nil, fmt.Errorf("host %s has no copy of the control state: run this on a host that voted", c.Name)
	}
	if errors.Is(err, cluster.ErrRuns) {
		return nil, errStopFirst
	}
	if errors.Is(err, cluster.ErrDamaged) {
		return nil, fmt.Errorf("%w: run this on another host that voted, or vcnd resync here", err)
	}
	if err != nil {
		return nil, err
	}
	if _, made := r.state.View().Meta(); !made {
		return nil, fmt.Errorf("the copy of the control state on host %s is empty: run this on another host that voted", c.Name)
	}
	answers, err := cluster.Ask(ctx, r.conf, r.hostsToAsk(left.Servers))
	if err != nil {
		return nil, err
	}
	if err := r.checkKeys(id, answers); err != nil {
		return nil, err
	}
	if err := r.judge(id, left, answers, o); err != nil {
		return nil, err
	}
	r.warnOfNewerFile(r.findSnapshots(ctx, answers))
	return r, nil
}

func openPlan(c config.Config) (*Plan, identity.Identity, error) {
	id, err := identity.Load(c.DataDir)
	if err != nil {
		return nil, id, err
	}
	r := &Plan{state: fsm.New(quiet), from: "this host has"}
	r.conf, err = id.ClusterConfig(c, r.state, quiet)
	return r, id, err
}

// judge says what each host is to the state that was read, and refuses where it is not lost.
func (r *Plan) judge(id identity.Identity, left cluster.Remains, answers []cluster.Answer, o RecoverOptions) error {
	r.era = left.Era + 1
	here := slices.ContainsFunc(left.Servers, func(s cluster.Server) bool { return s.HostID == id.HostID && s.Voter })
	voters, othersThere := 0, 0
	if here {
		voters = 1
	}
	newer := ""
	for _, a := range answers {
		name := r.hostName(a.HostID)
		switch {
		case a.Err == nil && a.Era > left.Era:
			return fmt.Errorf("host %s follows a newer group already: start vcnd here, and this host joins it by itself: %w", name, ErrNotLost)
		case a.Leads:
			return fmt.Errorf("host %s leads, with a majority of voters: start vcnd here, and this host catches up by itself: %w", name, ErrNotLost)
		}
		same := a.Err == nil && a.Group == left.Group
		says := "does not answer"
		switch {
		case same:
			says = "answers, and has the state, too"
			if cmp.Or(cmp.Compare(a.Term, left.Term), cmp.Compare(a.Index, left.Index)) > 0 {
				says = "answers, and has a newer state"
				newer = cmp.Or(newer, name)
			}
		case a.Err == nil:
			says = "answers, and has no state"
		}
		if !a.Voter {
			r.others = append(r.others, name+" "+says)
			continue
		}
		r.voters = append(r.voters, name+" "+says)
		voters++
		if same {
			othersThere++
		}
	}
	hasMajority := here && othersThere+1 > voters/2
	switch {
	case othersThere > voters/2:
		return fmt.Errorf("%d of %d voters are there without this host, and that is a majority: start vcnd here: %w", othersThere, voters, ErrNotLost)
	case newer != "" && !o.Older && hasMajority:
		return fmt.Errorf("host %s has a newer state, and with this host a majority of voters is there: start vcnd here, or else run this on %s: %w", newer, newer, ErrNotLost)
	case newer != "" && !o.Older:
		return fmt.Errorf("host %s has a newer state: run this there (--older goes on here all the same, and loses what only %s knows)", newer, newer)
	case newer != "":
		r.addWarning("host %s has a newer state, which is given up. %s", newer, staysAside)
	}
	if hasMajority {
		r.addWarning("with this host, %d of %d voters are there, and that is a majority.\n"+
			"It should be enough to start vcnd here: that loses nothing, and needs no recovery mode.", othersThere+1, voters)
	}
	return nil
}
