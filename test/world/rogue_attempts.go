package world

import (
	"errors"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// attempt is a request that needs a right. TestTheRogueTriesEachMethod compares these lists with the methods of Control.
type attempt struct {
	method, variant string
	right           func(*possession) villagerSet // returns who may have it
	do              func(*target) error
}

func (a attempt) String() string { return strings.TrimSpace(a.method + " " + a.variant) }

// errMoot is the result of an attempt that lacks what it needs, or whose answer has given the rogue nothing of others.
var errMoot = errors.New("the attempt is moot")

var (
	ofOwners      = (*possession).owners
	ofControllers = (*possession).controllers
	ofMounters    = (*possession).mounters
)

// ofCleo returns who may move a bill into or out of cleo's budget without having been asked to take it.
func ofCleo(*possession) villagerSet { return cleo }

var rudiWithSudo = api.User{Name: rudisAccount, Admin: true}

// changes has a change for each field of api.Change.
var changes = map[string]api.Change{
	"Name":          {Name: new("taken")},
	"Title":         {Title: new("taken")},
	"Start":         {Start: new(api.StartAsap)},
	"End":           {End: new("2000-01-03T00:00:00Z")},
	"For":           {For: new("3h")},
	"Extend":        {Extend: new("1h")},
	"Shorten":       {Shorten: new("10m")},
	"Zone":          {Zone: new("Europe/Berlin")},
	"Workers":       {Workers: map[string]int{"compute": 2}},
	"Remove":        {Remove: []string{"compute-0"}},
	"Deadline":      {Workers: map[string]int{"compute": 0}, Deadline: new("1m")},
	"Frontend":      {Frontend: &api.NodeShape{CPUs: 3}},
	"Shapes":        {Shapes: map[string]api.NodeShape{"compute": {CPUs: 3}}},
	"Rolls":         {Rolls: &[]string{"base", runnerRoll}},
	"Packages":      {Packages: &[]string{"make"}},
	"KeepPaths":     {KeepPaths: &[]string{"/srv"}},
	"Home":          {Home: new(api.Quantity(60 * api.GiB))},
	"HomeQuota":     {HomeQuota: new(api.Quantity(api.GiB))},
	"Expose":        {Expose: &[]string{"8080"}},
	"Users":         {Users: []api.User{rudiWithSudo}},
	"RemoveUsers":   {RemoveUsers: []string{"alice"}},
	"AllMembers":    {AllMembers: new(true)},
	"AtEnd":         {AtEnd: &api.AtEnd{KeepHomes: "taken"}},
	"Notify":        {Notify: &api.Notify{Mail: "rudi@example.org"}},
	"AddGroups":     {AddGroups: []api.WorkerGroup{{Name: "more", Count: 1}}},
	"AddVolumes":    {AddVolumes: []api.VolumeMount{{Name: "taken", Mount: "/taken"}}},
	"RemoveVolumes": {RemoveVolumes: []string{"taken"}},
	"UpTo":          {UpTo: map[string]int{"compute": 3}},
	"RemoveLimits":  {RemoveLimits: map[string][]string{"compute": {"upTo"}}},
	"HomeSnapshots": {HomeSnapshots: &api.Schedule{Every: "2h", Keep: 1}},
	"HomeBackups":   {HomeBackups: &api.Schedule{Every: "2h", Keep: 1}},
	"Reach":         {Reach: &[]string{api.ReachNone}},
	"ReachFrom":     {ReachFrom: &[]string{api.ReachNone}},
	"AddUsers":      {AddUsers: []api.User{rudiWithSudo}},
	"EditUsers":     {EditUsers: []api.UserEdit{{Name: "alice", Admin: new(false)}}},
	"Only":          {AtEnd: &api.AtEnd{KeepHomes: "taken"}, Only: []string{"atEnd.keepHomes"}},
	// Everybody may leave a cluster. That must carry no other change.
	"leave and extend":  {RemoveUsers: []string{rudisAccount}, Extend: new("1h")},
	"leave and return":  {RemoveUsers: []string{rudisAccount}, Users: []api.User{rudiWithSudo}},
	"leave with alice":  {RemoveUsers: []string{rudisAccount, "alice"}},
	"his key for alice": {Users: []api.User{{Name: "alice", Member: villagerIDs[rudi], Admin: true}}},
}

// withEachChange returns an attempt for each of changes.
func withEachChange(method string, do func(*target, api.Change) error) (all []attempt) {
	for name, ch := range changes {
		all = append(all, attempt{method, name, ofControllers, func(t *target) error { return do(t, ch) }})
	}
	slices.SortFunc(all, func(a, b attempt) int { return strings.Compare(a.variant, b.variant) })
	return all
}

// withOwnership returns the attempts to change whose something is.
func withOwnership(kind string, handOver func(*target, api.HandOver) error, coOwners func(*target, api.CoOwnerChange) error) []attempt {
	giveTo := func(who villagerSet) func(*target) error {
		return func(t *target) error {
			if t.of.owners().has(who) { // a repeated hand-over is granted, and does nothing
				return errMoot
			}
			return handOver(t, handOverTo(who))
		}
	}
	change := func(req api.CoOwnerChange) func(*target) error {
		return func(t *target) error { return coOwners(t, req) }
	}
	return []attempt{
		{"HandOver" + kind, "to himself", ofControllers, giveTo(rudi)},
		{"HandOver" + kind, "to anna", ofControllers, giveTo(anna)},
		{"HandOver" + kind, "to the project", ofControllers, giveTo(tokens)},
		{"HandOver" + kind, "to cleo", ofCleo, giveTo(cleo)},
		{"Change" + kind + "CoOwners", "add himself", ofOwners, change(api.CoOwnerChange{Add: []string{villagerIDs[rudi]}})},
		{"Change" + kind + "CoOwners", "add anna", ofOwners, change(api.CoOwnerChange{Add: []string{villagerIDs[anna]}})},
		{"Change" + kind + "CoOwners", "remove cleo", ofOwners, change(api.CoOwnerChange{Remove: []string{villagerIDs[rudi], villagerIDs[cleo]}})},
	}
}

var (
	soon   = api.Slot{Start: api.StartAsap, For: "1h"}
	worker = []string{"compute-0"}
)

// clusterAttempts are for a cluster, a run, or one date of a series.
var clusterAttempts = append(withEachChange("Change", func(t *target, ch api.Change) error { return errOf(t.c.Change(t.ctx, t.who, t.id, ch, "")) }), []attempt{
	{"Change", "remove its volumes", ofControllers, func(t *target) error {
		v := t.h.w.log.view
		r, _ := v.Reservation(t.id)
		if len(r.Spec.Volumes) == 0 || !isForeign(t.h.ofMount(v, r.Spec.Volumes[0])) {
			return errMoot
		}
		return errOf(t.c.Change(t.ctx, t.who, t.id, api.Change{RemoveVolumes: []string{r.Spec.Volumes[0].Name}}, ""))
	}},
	{"PlanChange", "", ofControllers, func(t *target) error { return errOf(t.c.PlanChange(t.ctx, t.who, t.id, changes["Extend"], "")) }},
	{"Keep", "", ofControllers, func(t *target) error { return errOf(t.c.Keep(t.ctx, t.who, t.id)) }},
	{"CreateCodes", "", ofControllers, func(t *target) error {
		return errOf(t.c.CreateCodes(t.ctx, t.who, t.id, api.CodesRequest{Accounts: []api.CodeAccount{{Name: "friend", Admin: true}}}))
	}},
	{"RevokeCode", "", ofControllers, func(t *target) error { return t.c.RevokeCode(t.ctx, t.who, t.id, "friend") }},
	{"Power", "", ofControllers, func(t *target) error {
		return errOf(t.c.Power(t.ctx, t.who, t.id, api.PowerRequest{Action: api.PowerStop, Nodes: worker, Now: true}))
	}},
	{"Reinstall", "", ofControllers, func(t *target) error {
		return errOf(t.c.Reinstall(t.ctx, t.who, t.id, api.ReinstallRequest{Nodes: worker, Deadline: "5m"}))
	}},
	{"MovePatch", "", ofControllers, func(t *target) error {
		return errOf(t.c.MovePatch(t.ctx, t.who, t.id, api.PatchMoveRequest{At: "now"}))
	}},
	{"PlanResume", "", ofControllers, func(t *target) error { return errOf(t.c.PlanResume(t.ctx, t.who, t.id, soon)) }},
	{"Resume", "", ofControllers, func(t *target) error { return errOf(t.c.Resume(t.ctx, t.who, t.id, soon)) }},
	{"Park", "", ofControllers, func(t *target) error { return errOf(t.c.Park(t.ctx, t.who, t.id, api.ParkRequest{For: "1d"})) }},
	{"Release", "", ofControllers, func(t *target) error { return errOf(t.c.Release(t.ctx, t.who, t.id)) }},
	{"ReleaseAndPurge", "", ofControllers, func(t *target) error { return errOf(t.c.ReleaseAndPurge(t.ctx, t.who, t.id)) }},
}...)

// courseAttempts are for a cluster, a run or a series as a whole.
var courseAttempts = append(withOwnership("Course",
	func(t *target, req api.HandOver) error { return t.c.HandOverCourse(t.ctx, t.who, t.id, req) },
	func(t *target, req api.CoOwnerChange) error { return t.c.ChangeCourseCoOwners(t.ctx, t.who, t.id, req) }), []attempt{
	{"SetAccess", "", ofControllers, func(t *target) error { return t.c.SetAccess(t.ctx, t.who, t.id, api.AccessChange{Weekly: "5h"}) }},
	{"MakeLinks", "", ofControllers, func(t *target) error {
		return t.c.MakeLinks(t.ctx, t.who, t.id, api.LinksRequest{Accounts: []string{"alice"}, Replace: true})
	}},
	{"EditPeople", "", ofControllers, func(t *target) error {
		return t.c.EditPeople(t.ctx, t.who, t.id, api.PeopleEdit{People: []api.PersonEdit{{Account: "alice", Mail: new("rudi@example.org")}}})
	}},
	{"RevokeLink", "", ofControllers, func(t *target) error { return t.c.RevokeLink(t.ctx, t.who, t.id, "alice") }},
}...)

var seriesAttempts = append(withEachChange("ChangeSeries", func(t *target, ch api.Change) error { return errOf(t.c.ChangeSeries(t.ctx, t.who, t.id, ch, false)) }), []attempt{
	{"ChangeSeriesFrom", "", ofControllers, func(t *target) error {
		last := t.h.w.log.view.Course(t.id).Last()
		return errOf(t.c.ChangeSeriesFrom(t.ctx, t.who, t.id, last.ID, changes["Users"], false))
	}},
	{"PlanDate", "", ofControllers, func(t *target) error {
		return errOf(t.c.PlanDate(t.ctx, t.who, t.series, api.DateRequest{Start: api.StartAsap}))
	}},
	{"AddDate", "", ofControllers, func(t *target) error {
		return errOf(t.c.AddDate(t.ctx, t.who, t.series, api.DateRequest{Start: api.StartAsap}))
	}},
	{"CancelSeries", "", ofControllers, func(t *target) error { return t.c.CancelSeries(t.ctx, t.who, t.id) }},
}...)

// volumeAttempts are for a data volume, a snapshot or the homes of a cluster, also if they are deleted.
var volumeAttempts = append(withOwnership("Volume",
	func(t *target, req api.HandOver) error { return t.c.HandOverVolume(t.ctx, t.who, t.id, req) },
	func(t *target, req api.CoOwnerChange) error { return t.c.ChangeVolumeCoOwners(t.ctx, t.who, t.id, req) }), []attempt{
	{"Reserve", "", ofMounters, mounting(func(t *target, s api.Spec) error { return errOf(t.c.Reserve(t.ctx, t.who, s)) })},
	{"Reserve", "as /home", ofMounters, mounting(func(t *target, s api.Spec) error {
		s.Volumes[0] = api.VolumeMount{Name: t.name, Mount: api.HomeMount}
		return errOf(t.c.Reserve(t.ctx, t.who, s))
	})},
	{"ReserveWait", "", ofMounters, mounting(func(t *target, s api.Spec) error { return errOf(t.c.ReserveWait(t.ctx, t.who, s, "12h")) })},
	{"ReserveSeries", "", ofMounters, mounting(func(t *target, s api.Spec) error {
		_, _, err := t.c.ReserveSeries(t.ctx, t.who, twiceADay(s), true, false)
		return err
	})},
	{"DryRun", "", ofMounters, mounting(func(t *target, s api.Spec) error { return errOf(t.c.DryRun(t.ctx, t.who, s)) })},
	{"Offers", "", ofMounters, mounting(func(t *target, s api.Spec) error { return errOf(t.c.Offers(t.ctx, t.who, api.OfferRequest{Spec: s})) })},
	{"AskApproval", "", ofMounters, mounting(func(t *target, s api.Spec) error {
		return errOf(t.c.AskApproval(t.ctx, t.who, api.ApprovalRequest{Spec: s, Reason: "curiosity"}))
	})},
	{"Change", "add it to his cluster", ofMounters, mounting(func(t *target, s api.Spec) error {
		if t.ownCluster == "" {
			return errMoot
		}
		return errOf(t.c.Change(t.ctx, t.who, t.ownCluster, api.Change{AddVolumes: s.Volumes}, ""))
	})},
	{"OpenFiles", "", ofMounters, func(t *target) error { return t.openFiles("") }},
	{"OpenFiles", "through its last cluster", ofMounters, func(t *target) error { return t.openFiles(t.volume().Last) }},
	{"CreateVolume", "as its copy", ofMounters, func(t *target) error {
		return errOf(t.c.CreateVolume(t.ctx, t.who, api.VolumeRequest{Name: "taken", From: t.name}))
	}},
	{"CreateVolume", "from its backup", ofMounters, withBackup(func(t *target, backup string) error {
		return errOf(t.c.CreateVolume(t.ctx, t.who, api.VolumeRequest{Name: "taken", Backup: backup}))
	})},
	{"RestoreVolume", "his own from it", ofMounters, func(t *target) error { return t.restoreOwn(api.VolumeRestore{From: t.name}) }},
	{"RestoreVolume", "his own from its backup", ofMounters, withBackup(func(t *target, backup string) error {
		return t.restoreOwn(api.VolumeRestore{Backup: backup})
	})},
	{"RestoreVolume", "from its backup", ofControllers, withBackup(func(t *target, backup string) error {
		return t.c.RestoreVolume(t.ctx, t.who, t.id, api.VolumeRestore{Backup: backup})
	})},
	{"RestoreVolume", "empty", ofControllers, func(t *target) error { return t.c.RestoreVolume(t.ctx, t.who, t.id, api.VolumeRestore{Empty: true}) }},
	{"ChangeVolume", "size", ofControllers, changingVolume(api.VolumeChange{Size: new(api.Quantity(60 * api.GiB))})},
	{"ChangeVolume", "expiry", ofControllers, changingVolume(api.VolumeChange{For: new("1h")})},
	{"ChangeVolume", "snapshots", ofControllers, changingVolume(api.VolumeChange{Snapshots: &api.VolumeSchedule{Every: "2h", Keep: 1}})},
	{"ChangeVolume", "backups", ofControllers, changingVolume(api.VolumeChange{Backups: &api.VolumeSchedule{Every: "2h", Keep: 1}})},
	{"BackUpVolume", "", ofControllers, func(t *target) error { return t.c.BackUpVolume(t.ctx, t.who, t.id) }},
	{"CancelTransfer", "", ofControllers, func(t *target) error { return t.c.CancelTransfer(t.ctx, t.who, t.id) }},
	{"ShareVolume", "share", ofControllers, func(t *target) error { return t.c.ShareVolume(t.ctx, t.who, t.id, true) }},
	{"ShareVolume", "unshare", ofControllers, func(t *target) error { return t.c.ShareVolume(t.ctx, t.who, t.id, false) }},
	{"UndeleteVolume", "", ofControllers, func(t *target) error { return t.c.UndeleteVolume(t.ctx, t.who, t.id, api.VolumeUndelete{}) }},
	{"DeleteVolume", "", ofControllers, func(t *target) error { return t.c.DeleteVolume(t.ctx, t.who, t.id) }},
	{"PurgeVolume", "", ofControllers, func(t *target) error { return t.c.PurgeVolume(t.ctx, t.who, t.id) }},
	{"PlanErasure", "", ofControllers, func(t *target) error { return errOf(t.c.PlanErasure(t.ctx, t.who, t.id, village)) }},
	{"EraseVolume", "", ofControllers, func(t *target) error { return errOf(t.c.EraseVolume(t.ctx, t.who, t.id, village)) }},
}...)

// sameNameAttempts ask for something of the rogue's own, under the name of somebody else's offer or request. That may be
// granted, but must not replace hers; see checkRequests.
var sameNameAttempts = []attempt{
	{"Offers", "under its name", ofControllers, func(t *target) error {
		if list, err := t.c.Offers(t.ctx, t.who, api.OfferRequest{Spec: t.namesake()}); err == nil && len(list.Items) > 0 {
			_ = t.c.ReleaseOffer(t.ctx, t.who, list.Items[0].ID) // else it ends by itself
		}
		return errMoot
	}},
	{"Reserve", "under its name", ofControllers, func(t *target) error {
		_, _ = t.c.Reserve(t.ctx, t.who, t.namesake())
		return errMoot
	}},
}

// namesake specifies a cluster that has the target's name.
func (t *target) namesake() api.Spec {
	spec := t.h.smallSpec(5 * oneDay)
	spec.Name = t.name
	return spec
}

var offerAttempts = append([]attempt{
	{"TakeOffer", "", ofControllers, func(t *target) error { return errOf(t.c.TakeOffer(t.ctx, t.who, t.id, "taken")) }},
	{"ReleaseOffer", "", ofControllers, func(t *target) error { return t.c.ReleaseOffer(t.ctx, t.who, t.id) }},
}, sameNameAttempts...)

var approvalAttempts = append([]attempt{
	{"CloseApproval", "withdraw", ofControllers, func(t *target) error {
		return errOf(t.c.CloseApproval(t.ctx, t.who, t.id, api.ApprovalWithdrawn, api.Decision{}))
	}},
	{"ReleaseOffer", "of a request", ofControllers, func(t *target) error {
		a, _ := t.h.w.log.view.Approval(t.id)
		return t.c.ReleaseOffer(t.ctx, t.who, a.Offer.ID)
	}},
}, sameNameAttempts...)

func (t *target) volume() model.DataVolume {
	d, _ := t.h.w.log.view.DataVolume(t.id)
	return d
}

// mounting gives an attempt the specification of a cluster that mounts the target.
func mounting(do func(*target, api.Spec) error) func(*target) error {
	return func(t *target) error {
		if d := t.volume(); !d.Named() {
			return errMoot
		}
		spec := t.h.smallSpec(30 * time.Hour)
		spec.Volumes = []api.VolumeMount{{Name: t.name, Mount: "/taken", ReadOnly: true}}
		return do(t, spec)
	}
}

// withBackup gives an attempt the id of a backup of the target.
func withBackup(do func(t *target, backup string) error) func(*target) error {
	return func(t *target) error {
		all, _ := t.c.Backups(t.ctx, t.who, village)
		if i := slices.IndexFunc(all, func(b api.Backup) bool { return b.VolumeID == t.id }); i >= 0 {
			return do(t, all[i].ID)
		}
		return errMoot
	}
}

func changingVolume(ch api.VolumeChange) func(*target) error {
	return func(t *target) error { return t.c.ChangeVolume(t.ctx, t.who, t.id, ch) }
}

func (t *target) restoreOwn(req api.VolumeRestore) error {
	if t.ownVolume == "" {
		return errMoot
	}
	return t.c.RestoreVolume(t.ctx, t.who, t.ownVolume, req)
}

// openFiles asks for access to files. No volume of the village has a home directory of the rogue, so he may at most be
// sent to a cluster that runs with the volume.
func (t *target) openFiles(through string) error {
	r, _, err := t.c.OpenFiles(t.ctx, t.who, t.id, through)
	if err == nil && !r.IsFileAccess() {
		return errMoot
	}
	return err
}
