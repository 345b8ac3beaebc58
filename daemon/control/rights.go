package control

import (
	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/rights"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// Each call that changes a cluster or a data volume begins with one of these checks. They let an unknown id pass,
// because the call itself says that it is unknown.

// checkCluster refuses an action on somebody else's reservation.
func (c *Control) checkCluster(who caller.Caller, a caller.Action, id string) error {
	v := c.cfg.State.View()
	if r, ok := v.Reservation(id); ok {
		return rights.CheckCluster(v, who, a, &r)
	}
	return nil
}

// checkCourse refuses an action on somebody else's series or cluster.
func (c *Control) checkCourse(who caller.Caller, a caller.Action, id string) error {
	v := c.cfg.State.View()
	if s, ok := v.Series(id); ok {
		return rights.CheckSeries(v, who, a, &s)
	}
	return c.checkCluster(who, a, id)
}

// checkVolume refuses an action on somebody else's data volume.
func (c *Control) checkVolume(who caller.Caller, a caller.Action, id string) error {
	v := c.cfg.State.View()
	if d, ok := v.DataVolume(id); ok {
		return rights.CheckVolume(v, who, a, &d)
	}
	return nil
}

// checkChange refuses a change that the caller may not make to a reservation.
func (c *Control) checkChange(who caller.Caller, id string, ch api.Change) error {
	v := c.cfg.State.View()
	if r, ok := v.Reservation(id); ok {
		return rights.CheckChange(v, who, &r, ch)
	}
	return nil
}

// checkMounts refuses a booking with volumes that the caller may not mount.
func (c *Control) checkMounts(who caller.Caller, project string, mounts []api.VolumeMount) error {
	return rights.CheckMounts(c.cfg.State.View(), who, project, mounts)
}

// checkNewSlot refuses to book a reservation again, as a resume or a further date does.
func (c *Control) checkNewSlot(who caller.Caller, r *model.Reservation) error {
	v := c.cfg.State.View()
	if err := rights.CheckCluster(v, who, caller.Book, r); err != nil {
		return err
	}
	return rights.CheckKeptMounts(v, who, r, r.Mounts())
}

// checkNewDate is checkNewSlot for one more date of a series, which has the volumes of the last one.
func (c *Control) checkNewDate(who caller.Caller, s model.Series) error {
	if course := c.cfg.State.View().Course(s.ID); len(course.Dates) > 0 {
		return c.checkNewSlot(who, course.Last())
	}
	return nil
}

// checkOffer refuses to take or to give back an offer that is held for somebody else.
func (c *Control) checkOffer(who caller.Caller, h model.Hold) error {
	return rights.Check(c.cfg.State.View(), who, caller.Book, "this offer", caller.Ownership{Project: h.Project, Owner: h.Owner})
}

// checkNewHome refuses a personal home for a caller who is no person.
func checkNewHome(who caller.Caller) error {
	if who.Person != "" {
		return nil
	}
	return advise(api.CodeConflict, "a home belongs to a person, and this token is nobody's login",
		wording.Run("log in as a person", "login URL"), wording.Do("or make a plain data volume, and hand it over"))
}
