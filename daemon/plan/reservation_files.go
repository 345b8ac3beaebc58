package plan

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
)

const (
	// snapshotMount is where access to files has a snapshot.
	snapshotMount = "/snapshot"
	// transferSeenAfter is how long a host may take to report a transfer that has begun.
	transferSeenAfter = 2 * api.LoadStep
)

// OpenFiles asks for access to files: a frontend alone, from now on, with one account and a data volume. There is
// nothing to do if a frontend has the volume and that account already.
type OpenFiles struct {
	Volume string // id
	Asker  string // id of a person, or of a token that has none
	// Through is the id of a cluster whose homes the volume has, if the asker has named that and not the volume.
	Through string
	// Found is the reservation that has the files, after ErrNothingToDo.
	Found *model.Reservation
}

func (a *OpenFiles) propose(r *round) (*Proposal, error) {
	v := r.state.View()
	d, ok := v.DataVolume(a.Volume)
	if !ok || !d.Named() {
		return nil, &Refusal{Code: api.CodeNotFound, Detail: "the data volume is deleted"}
	}
	user, mount, err := a.account(v, &d)
	if a.Found = a.running(v, &d, user); a.Found != nil {
		return nil, ErrNothingToDo
	}
	if err = cmp.Or(err, readableNow(v, &d)); err != nil {
		return nil, err
	}
	ends, err := a.makeWay(v, &d, r.now)
	if err != nil {
		return nil, err
	}
	if len(ends) == 0 {
		return a.book(r, &d, user, mount)
	}
	trial := v.DryRun()
	if err := r.try(trial, ends); err != nil {
		return nil, err
	}
	p, err := a.book(r.on(trial), &d, user, mount)
	if err == nil {
		err = r.try(trial, p.Steps) // nobody loses an access for one that the state refuses
		p.Steps = append(ends, p.Steps...)
	}
	return p, err
}

// account returns the one account that the asker gets, and where its files are. A cluster that the asker has named may
// know the account's own keys, and is all that a token has to go by. Its guests never count.
func (a *OpenFiles) account(v *fsm.View, d *model.DataVolume) (u api.User, mount string, err error) {
	files, hasFiles := v.FilesOf(d, a.Asker)
	cluster, _ := v.Reservation(a.Through)
	own, hasOwn := cluster.AccountOfMember(a.Asker)
	main, hasMain := mainAccount(&cluster)
	_, isPerson := v.Person(a.Asker)
	mayTakeMain := hasMain && v.MayOpen(d, a.Asker, false) && (main.Member == "" || !isPerson)
	switch mount = api.HomeMount; {
	case hasMain && main.Member == a.Asker:
		u = main
	case mayTakeMain && cluster.Spec.Run != nil:
		u = main
	case hasOwn:
		u = own
	case hasFiles && files.Account == "":
		return u, "", &Refusal{Code: api.CodeConflict, Detail: "your profile has no account name yet", Remedies: advice{wording.Do("set one in your profile")}}
	case hasFiles:
		u, mount = api.User{Name: files.Account, Member: a.Asker}, files.Mount
	case mayTakeMain:
		u = main
	default:
		return u, "", a.noFiles(v, d)
	}
	u = api.User{Name: u.Name, Keys: u.Keys, Member: u.Member, OwnKeys: u.OwnKeys, Admin: files.Admin && u.Member == a.Asker}
	u.Link = u.Member == "" && len(u.Keys) == 0 // it works in a browser, and needs no key
	due, _ := v.AccountsDue(&model.Reservation{Project: d.Project, Spec: api.Spec{Users: []api.User{u}}})
	if len(due) == 0 || !v.MayOpen(d, a.Asker, u.Member == a.Asker) {
		return api.User{}, "", a.noFiles(v, d)
	}
	return due[0], mount, nil
}

// mainAccount returns the account for which a cluster was booked: that of its run, or else the first that it ever had.
func mainAccount(r *model.Reservation) (api.User, bool) {
	switch {
	case r.Spec.Run != nil:
		return r.Account(r.Spec.Run.User)
	case len(r.Users) > 0:
		return r.Account(r.Users[0].Name)
	}
	return api.User{}, false
}

// noFiles refuses an asker who gets no account with a volume.
func (a *OpenFiles) noFiles(v *fsm.View, d *model.DataVolume) error {
	if !v.MayOpen(d, a.Asker, false) {
		return &Refusal{Code: api.CodeConflict, Detail: "you have no files on the data volume " + d.Name + ": it is private, and has no home directory of yours",
			Remedies: advice{wording.Do("ask its owner to share it, or to make you a co-owner")}}
	}
	return &Refusal{Code: api.CodeConflict, Detail: "you have no files on the data volume " + d.Name + ": none of its clusters has had an account of yours",
		Remedies: advice{wording.Run("to work with it, book a cluster", "reserve NAME --volume "+d.Name+":/data")}}
}

// running returns the reservation in which the asker reaches the volume now, or nil. user is the account that a new
// one would have.
func (a *OpenFiles) running(v *fsm.View, d *model.DataVolume, user api.User) *model.Reservation {
	for _, r := range v.DataUsers(*d) {
		_, hasAccount := r.AccountOfMember(a.Asker)
		switch {
		case !r.Running():
		case !r.IsFileAccess():
			if hasAccount || r.ID == a.Through {
				return &r
			}
		case r.Files.Asker == a.Asker:
			had, ok := r.Account(user.Name)
			if a.Through == "" || ok && slices.Equal(had.Keys, user.Keys) { // a program logs in with the key of the cluster that it names
				return &r
			}
		}
	}
	return nil
}

// readableNow refuses a volume for which a frontend would wait.
func readableNow(v *fsm.View, d *model.DataVolume) error {
	refuse := func(why, next string) error {
		return &Refusal{Code: api.CodeConflict, Detail: "the data volume " + d.Name + " " + why, Remedies: advice{wording.Do(next)}}
	}
	switch h, down := v.Outage(d.Location()); {
	case v.DataLost(*d) != "":
		return refuse("is lost: "+v.DataLost(*d), "restore it from a backup")
	case down:
		return refuse("is on host "+h.Name+", which is "+h.Status, "try again when that host is back")
	case d.Filling:
		return refuse("has no content yet", "try again when it is ready")
	}
	return nil
}

// makeWay returns the steps that end the asker's earlier access, and a colleague's idle one that has the volume.
func (a *OpenFiles) makeWay(v *fsm.View, d *model.DataVolume, now time.Time) (ends []Step, err error) {
	if own := v.FileAccessOf(a.Asker); own != nil {
		if err := a.mayReplace(v, own, now); err != nil {
			return nil, err
		}
		ends = append(ends, Step{Command: fsm.OpeningEnd{ID: own.ID, Why: "its asker has opened the data volume " + d.Name}})
	}
	for _, r := range v.DataUsers(*d) {
		idle := !r.Idle.Since.IsZero() && now.Sub(r.Idle.Since) >= model.QuietAfter
		switch {
		case !r.Running() || r.Files.Asker == a.Asker:
		case !r.IsFileAccess():
			return nil, &Refusal{Code: api.CodeConflict, Name: r.Name,
				Detail:   fmt.Sprintf("cluster %s has the data volume %s until %s, and has no account of yours", r.Name, d.Name, r.End.Format(time.RFC3339)),
				Remedies: advice{wording.Do("ask its owner for an account, or try again after its end")}}
		case idle:
			ends = append(ends, Step{Command: fsm.OpeningEnd{ID: r.ID, Why: "it was idle, and somebody else has opened the data volume " + d.Name}})
		default:
			return nil, &Refusal{Code: api.CodeConflict, Name: r.Name,
				Detail:   fmt.Sprintf("%s works with the data volume %s now, and only one frontend at a time can have it", askerName(v, &r), d.Name),
				Remedies: advice{wording.Do("try again when they have closed it, or have not used it for " + wording.Span(model.QuietAfter))}}
		}
	}
	return ends, nil
}

// mayReplace refuses to end the asker's earlier access while it is at work. Programs that name a cluster copy as soon as
// they can, so two of them must not take turns in ending each other's frontend.
func (a *OpenFiles) mayReplace(v *fsm.View, own *model.Reservation, now time.Time) error {
	why := ""
	switch isNew := own.ReadyAt.IsZero() || now.Sub(own.ReadyAt) < transferSeenAfter; {
	case v.Transferring(own):
		why = "has moved data within the last two minutes"
	case a.Through != "" && isNew:
		why = "has only just started"
	default:
		return nil
	}
	return &Refusal{Code: api.CodeConflict, Kind: api.CauseBusy, Name: own.Name,
		Detail:   fmt.Sprintf("you can have one access to files at a time, and %s of project %s %s", own.Name, own.Project, why),
		Remedies: advice{wording.Do("try again when its transfer is done"), wording.Run("to end it now", "release "+own.ID)}}
}

func askerName(v *fsm.View, r *model.Reservation) string {
	if p, ok := v.Person(r.Files.Asker); ok {
		return p.Shown()
	}
	return "somebody else"
}

// book proposes the longest access that fits.
func (a *OpenFiles) book(r *round, volume *model.DataVolume, user api.User, mount string) (*Proposal, error) {
	d, err := a.draft(r, volume, user, mount)
	if err != nil {
		return nil, err
	}
	p, why, err := r.bookOnDemand(d, OpeningLength)
	if why == nil {
		return p, err
	}
	if holds := holdsBefore(r.state.View(), volume, r.now.Add(OpeningLength)); len(holds) > 0 {
		return nil, &Refusal{Code: api.CodeNoFit, Name: holds[0].Reservation,
			Detail: fmt.Sprintf("cluster %s has the data volume %s from %s until %s, which leaves no time for another frontend",
				holds[0].Reservation, volume.Name, holds[0].From.Format(time.RFC3339), holds[0].Until.Format(time.RFC3339)),
			Remedies: advice{wording.Do("reach your files in that cluster, or try again after its end")}}
	}
	next := "ask the operator"
	if again := r.nextRoom(d); !again.IsZero() {
		next = "try again at " + again.Add(grain-1).Truncate(grain).UTC().Format(time.RFC3339)
	}
	return nil, &Refusal{Code: api.CodeNoFit, Detail: "the hosts have no room for a frontend now", Causes: why.Why(), Remedies: advice{wording.Do(next)}}
}

// holdsBefore returns the times in which reservations need a volume, as far as they begin before a time.
func holdsBefore(v *fsm.View, d *model.DataVolume, until time.Time) []fsm.VolumeClash {
	holds := v.VolumeHolds(d.Project, "", []api.VolumeMount{{Name: d.Name}})
	return slices.DeleteFunc(holds, func(c fsm.VolumeClash) bool { return !c.From.Before(until) })
}

// draft returns the smallest frontend, with the default rolls alone. It needs no image for workers.
func (a *OpenFiles) draft(r *round, volume *model.DataVolume, user api.User, mount string) (*draft, error) {
	v := r.state.View()
	spec := api.Spec{Name: a.name(v, volume), Title: "Files on " + volume.Name, Project: volume.Project,
		Slot: api.Slot{Start: api.StartAsap, For: api.FormatDuration(OpeningLength)}, AtEnd: &api.AtEnd{Warn: []string{"10m"}},
		Workers: []api.WorkerGroup{{Count: 1}}, Users: []api.User{{Name: "somebody", Link: true}}, // for the checks of a new cluster
		Volumes: []api.VolumeMount{{Name: volume.Name, Mount: mount}}}
	reach := v.Perimeter(volume.Project, &api.Spec{}).Narrow(fsm.LastUseOf(volume).Perimeter().Texts())
	if volume.IsSnapshot() {
		spec.Volumes[0].Mount, spec.Volumes[0].ReadOnly = snapshotMount, true
		if original, files, ok := a.original(v, volume, user, r.now); ok {
			spec.Volumes = append(spec.Volumes, api.VolumeMount{Name: original.Name, Mount: files.Mount})
			reach, user.Admin = reach.Narrow(fsm.LastUseOf(original).Perimeter().Texts()), user.Admin && files.Admin
		}
	}
	if spec.HomeVolume() == "" {
		spec.Home = api.VolumeSizeMin
	}
	spec.Reach, spec.ReachFrom = reach.Texts()
	d, err := r.newDraft(spec, a.Asker)
	if err != nil {
		return nil, err
	}
	d.spec.Workers[0].Count, d.spec.Users = 0, []api.User{user}
	maps.DeleteFunc(d.recipes, func(appliance string, _ resolved) bool { return appliance != api.FrontendName })
	d.nodes, d.users, d.exempt = d.layOut(), fsm.Accounts(d.spec), true
	d.files = model.FileAccess{Asker: a.Asker, Volume: volume.ID}
	return d, nil
}

// original returns the volume that a snapshot was made of, if the asker may have it too, and so copy a file back.
func (a *OpenFiles) original(v *fsm.View, snapshot *model.DataVolume, user api.User, now time.Time) (*model.DataVolume, model.VolumeMember, bool) {
	d, ok := v.DataVolume(snapshot.SnapshotOf())
	if !ok || !d.Named() || d.IsSnapshot() {
		return nil, model.VolumeMember{}, false
	}
	files, hasFiles := v.FilesOf(&d, a.Asker)
	fits := files.Account == user.Name && !strings.HasPrefix(files.Mount, snapshotMount)
	free := len(holdsBefore(v, &d, now.Add(OpeningLength))) == 0 && readableNow(v, &d) == nil
	return &d, files, hasFiles && fits && free
}

// name returns a free name: VOLUME-files, or CLUSTER-open as the opening of a course has it.
func (a *OpenFiles) name(v *fsm.View, volume *model.DataVolume) string {
	if cluster, ok := v.Reservation(a.Through); ok {
		return nameInCourse(v, &cluster, "open")
	}
	return nameWithSuffix(v, volume.Project, volume.Name, "files")
}

// fileAccess plans the only change that access to files can have.
func (w *changePlan) fileAccess(prolongs bool) error {
	if !prolongs {
		return w.conflict("it is access to files, which has one account and no workers, and is prolonged while it is used",
			wording.Do("for more, book a cluster with the data volume"))
	}
	if err := w.slot(); err != nil {
		return err
	}
	return w.place()
}
