package world

import (
	"fmt"
	"maps"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// uids remembers the uids with which clusters have run. An account keeps its uid in its project, and no other gets it.
//
// A restore may give another uid to an account that is younger than the snapshot. The earlier uid stays taken if a data
// volume that has had it survives. Nothing is promised after a second restore, or after one from before the upgrade.
type uids struct {
	given map[projectUID]givenUID
	// lost has what the running recovery has yet to find again.
	lost map[projectUID]givenUID
	off  bool
}

type projectUID struct {
	project string
	uid     int
}

type givenUID struct {
	account string // nobody in a world takes another name
	cluster string // that has run with it first
	index   uint64 // at which it was seen first
	mayMove bool   // the account may have another uid by now
}

// visitor returns an account that few clusters share, so that the lists of accounts differ.
func visitor(cluster int) api.User {
	return api.User{Name: fmt.Sprint("visitor-", cluster%7), Keys: []string{aliceKey}}
}

func (u *uids) check(v *fsm.View) error {
	if u.given == nil {
		u.given = map[projectUID]givenUID{}
	}
	if u.off || v.InRecovery() {
		return nil
	}
	u.findLost(v)
	for r := range v.EachReservation() {
		if r.Running() {
			if err := u.checkCluster(r, v.Index()); err != nil {
				return err
			}
		}
	}
	return nil
}

func (u *uids) checkCluster(r *model.Reservation, index uint64) error {
	for _, user := range r.Users {
		account, at := user.Name, projectUID{r.Project, user.UID}
		had, taken := u.given[at]
		if taken && had.account != account {
			return fmt.Errorf("%s has the uid %d in %s, which %s has had", account, user.UID, r.Name, had.account)
		}
		if taken {
			continue
		}
		for other, g := range u.given {
			if other.project == r.Project && g.account == account && !g.mayMove {
				return fmt.Errorf("%s has the uid %d in %s, and had %d", account, user.UID, r.Name, other.uid)
			}
		}
		u.given[at] = givenUID{account: account, cluster: r.ID, index: index}
	}
	return nil
}

// restore forgets the uids that a snapshot may lack.
func (u *uids) restore(saved *fsm.View, again bool) {
	u.off = u.off || again
	u.lost = maps.Clone(u.given)
	maps.DeleteFunc(u.lost, func(_ projectUID, g givenUID) bool { return g.index <= saved.Index() })
	maps.DeleteFunc(u.given, func(_ projectUID, g givenUID) bool { return g.index > saved.Index() })
}

// findLost keeps those lost uids taken whose cluster a data volume remembers. A member may have joined after its record was made.
func (u *uids) findLost(v *fsm.View) {
	for at, g := range u.lost {
		for _, d := range v.DataVolumes(at.project) {
			if d.Last == g.cluster && g.account != "ben" {
				g.mayMove = true
				u.given[at] = g
			}
		}
	}
	u.lost = nil
}
