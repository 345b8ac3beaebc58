package world

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
)

// managerAddress is that of mia, who manages the project studio. No reservation names it.
const managerAddress = "mia@example.org"

var miaID = fsm.PersonID(worldIssuer, "mia")

// introduceManager makes mia the manager of studio. A token books the world's clusters, so she stands in for their owner.
func (w *World) introduceManager(at time.Time) {
	session := model.Session{ID: api.SessionPrefix + "mia", Hash: []byte(strings.Repeat("m", 32)), Expires: at.Add(time.Hour)}
	w.mustApply(fsm.SessionBegin{Session: session, Claims: &fsm.Claims{Issuer: worldIssuer, Subject: "mia", Mail: managerAddress}}, at)
	if _, exists := w.log.view.Project("studio"); !exists {
		w.mustApply(fsm.ProjectSet{Project: model.Project{Name: "studio"}}, at)
	}
	w.mustApply(fsm.MemberSet{Member: model.Member{Project: "studio", Person: miaID, Role: api.RoleManager}}, at)
}

// announcements checks that a person gets a mail about each deletion of a data volume or of a cluster's homes, without
// any setting. It finds deletions in the volumes' records, and not in the events from which vcn makes its mails.
type announcements struct {
	unannounced []deletion // oldest first
}

// deletion is a deleted data volume.
type deletion struct {
	index   uint64
	name    string // empty for the homes of a cluster
	cluster string // whose homes it had
}

// endKinds are the kinds of mails that announce the deletion of a cluster's homes.
var endKinds = []string{"reservation.ended", "reservation.failed", "reservation.cancelled", "volume.deleting"}

// check notes the deletions of the last entry. It returns an error if vcn has recorded the mails about a data volume's
// deletion as sent, and no person has got one. The mail about homes may wait for the end of their cluster.
func (a *announcements) check(before, v *fsm.View) error {
	if v.Reminded().IsZero() || v.RoleIn("studio", miaID) != api.RoleManager {
		return nil
	}
	for _, d := range v.DataRecords() {
		if was, existed := before.DataVolume(d.ID); existed && !isDeleted(&was) && isDeleted(&d) && needsAnnouncement(v, &was, &d) {
			a.unannounced = append(a.unannounced, deletion{index: v.Index(), name: was.Name, cluster: was.Of})
		}
	}
	for _, d := range a.unannounced {
		if d.cluster == "" && d.index <= v.Notified() {
			return fmt.Errorf("entry %d has deleted the data volume %s, and no person was told", d.index, d.name)
		}
	}
	return nil
}

func isDeleted(d *model.DataVolume) bool { return d.Deleted != nil || d.GoneIndex != 0 }

// deletionCause returns why a volume was deleted, or "" if it exists.
func deletionCause(d *model.DataVolume) api.DeletionCause {
	if d.Deleted != nil {
		return d.Deleted.Cause
	}
	return d.GoneCause
}

// needsAnnouncement reports whether a deleted volume had somebody's files, and was no copy that a schedule has made.
// The people of the worlds have no addresses, so mia is told for them.
func needsAnnouncement(v *fsm.View, was, now *model.DataVolume) bool {
	if was.Project != "studio" || !was.Made || was.Origin != "" || was.Replaces != "" {
		return false
	}
	if r, _ := v.Reservation(was.Of); r.Opens != "" || r.IsFileAccess() {
		return false
	}
	return slices.Contains([]api.DeletionCause{api.CauseAsked, api.CauseEnded, api.CauseExpired}, deletionCause(now))
}

// deliver notes a mail that has arrived.
func (a *announcements) deliver(v *fsm.View, m control.Telling) {
	if m.Mail == "" || m.Mail == subscriberAddress {
		return
	}
	a.unannounced = slices.DeleteFunc(a.unannounced, func(d deletion) bool {
		if d.cluster == "" {
			return strings.Contains(m.Text, "Data volume "+d.name+" ") && strings.Contains(m.Text, "deleted")
		}
		return slices.Contains(endKinds, m.Kind) && (m.Reservation == d.cluster || sameSeries(v, m.Reservation, d.cluster))
	})
}

// restore forgets the deletions that a restored state does not know.
func (a *announcements) restore(saved *fsm.View) {
	a.unannounced = slices.DeleteFunc(a.unannounced, func(d deletion) bool { return d.index > saved.Index() })
}

// debts lists the oldest deletion that is not announced.
func (a *announcements) debts() []debt {
	if len(a.unannounced) == 0 {
		return nil
	}
	d, within := a.unannounced[0], examineEvery
	if d.cluster != "" { // if the cluster is slow to end, time alone makes the mail due
		within = pollsWithin
	}
	return []debt{{fmt.Sprintf("no person is told that entry %d has deleted %s%s", d.index, d.name, d.cluster), within}}
}
