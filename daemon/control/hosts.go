package control

import (
	"context"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/cluster/pki"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// Cordon keeps everything new away from a host.
func (c *Control) Cordon(ctx context.Context, who caller.Caller, host string, req api.CordonRequest) error {
	if errs := req.Validate(); len(errs) > 0 {
		return api.Invalid("", errs)
	}
	_, err := c.apply(ctx, fsm.HostCordon{Host: host, Reason: req.Reason, By: who.Name})
	return problem(err)
}

// Uncordon lifts the first cordon of a host, and leaves the others. That is the operator's, if there is one. Otherwise it
// calls off the maintenance or the reboot that has kept the host out of service longest. The request may name the owner.
func (c *Control) Uncordon(ctx context.Context, who caller.Caller, host string, req api.UncordonRequest) error {
	if errs := req.Validate(); len(errs) > 0 {
		return api.Invalid("", errs)
	}
	v := c.cfg.State.View()
	h, _ := v.Host(host)
	id, due := model.OperatorsCordon, maintenancesNow(v, &h, c.now())
	meant := func(c model.Cordon) bool { return req.Owner == "" || c.Owner == req.Owner }
	if i := slices.IndexFunc(h.AllCordons(), meant); i >= 0 {
		id = h.AllCordons()[i].ID
	} else if req.Owner != "" && h.ID != "" {
		return nil
	} else if len(due) > 0 { // a silent host is not cordoned for it
		id = due[0].ID
	}
	ofReboot := h.RebootState().UnderWay() && id == h.Reboot.ID
	if ofReboot && h.RebootState() == api.RebootChecking {
		return nil // its cordon ends with the check
	}
	if ofReboot || slices.ContainsFunc(due, func(m model.Maintenance) bool { return m.ID == id }) {
		if _, err := c.apply(ctx, fsm.MaintenanceEnd{Host: host, ID: id, By: who.Name}); err != nil {
			return problem(err)
		}
	}
	_, err := c.apply(ctx, fsm.HostCordon{Host: host, Off: true, Reason: req.Reason, By: who.Name, Maintenance: id})
	return problem(err)
}

// SetStoreStatus says whether a shared store can be reached.
func (c *Control) SetStoreStatus(ctx context.Context, id, status string) error {
	_, err := c.apply(ctx, fsm.HostStatusSet{Host: id, Status: status})
	return err
}

// Loss returns what would be lost if a host was forgotten now. The host may be alive. Of one that is forgotten it
// returns what is still lost.
func (c *Control) Loss(ctx context.Context, host string, req api.ForgetRequest) (api.HostLoss, error) {
	loss, _, err := c.lossOf(ctx, host, req.Restore)
	return loss, err
}

// lossOf also returns the latest backup of each volume.
func (c *Control) lossOf(ctx context.Context, host string, restore bool) (api.HostLoss, []fsm.LatestBackup, error) {
	v := c.cfg.State.View()
	h, ok := v.Host(host)
	if f, was := v.ForgottenHost(host); was {
		h = model.Host{ID: f.ID, Name: f.Name, Status: model.HostForgotten}
	} else if !ok {
		return api.HostLoss{}, nil, noHost(host)
	}
	var all []api.Backup
	var unlisted error
	if len(v.LostWith(h.ID)) > 0 {
		all, unlisted = c.allBackups(ctx)
		v = c.cfg.State.View()
	}
	var backups []fsm.LatestBackup
	for _, d := range v.LostWith(h.ID) {
		found := fsm.LatestBackup{Volume: d.ID, Backup: d.SavedAs, Saved: d.Saved}
		if unlisted == nil {
			b := plan.LatestBackup(v, &d, all, nil)
			found.Backup, found.Saved = b.ID, b.Time.UTC()
		}
		backups = append(backups, found)
	}
	loss := plan.LossOf(v, h, backups, restore)
	loss.Unlisted = unlisted != nil && c.HasRepository()
	return loss, backups, nil
}

func noHost(host string) error {
	return advise(api.CodeNotFound, "there is no host "+host, wording.Listed("host list"))
}

// Forget removes a host for good, and returns what is lost with it. The cluster's CA signs that it is
// no member any more, so that every host believes it.
func (c *Control) Forget(ctx context.Context, who caller.Caller, host string, req api.ForgetRequest) (api.HostLoss, error) {
	if errs := req.Validate(); len(errs) > 0 {
		return api.HostLoss{}, api.Invalid("", errs)
	}
	h, err := c.forgettable(host)
	_, done := c.cfg.State.View().ForgottenHost(host)
	if err != nil && !done {
		return api.HostLoss{}, err
	}
	loss, backups, err := c.lossOf(ctx, host, req.Restore)
	switch {
	case err != nil, done && !req.Restore:
		return loss, err
	case done:
		return loss, c.restoreLost(ctx, host, backups)
	}
	v := c.cfg.State.View()
	notice, err := HostsCA(v).Expel(pki.Expulsion{HostID: h.ID, Name: h.Name, Time: c.now(), By: who.Name, Reason: req.Reason})
	if err != nil {
		return api.HostLoss{}, err
	}
	cmd := fsm.HostForget{Host: h.ID, Reason: req.Reason, By: who.Name, Notice: notice, KeepsClusters: true, Restore: req.Restore, Backups: backups}
	_, err = c.apply(ctx, cmd)
	return loss, problem(err)
}

// forgettable returns a host that can be forgotten.
func (c *Control) forgettable(host string) (model.Host, error) {
	h, ok := c.cfg.State.View().Host(host)
	switch {
	case !ok:
		return h, noHost(host)
	case h.Status == model.HostAlive && h.Shared:
		return h, advise(api.CodeConflict, "the store "+h.Name+" is alive",
			api.Step("drain it%s, and take the section ceph out of each vcnd.yaml", api.Hint("vcnctl host drain %s --reason TEXT --wait", h.Name)))
	case h.Status == model.HostAlive:
		return h, advise(api.CodeConflict, "host "+h.Name+" is alive",
			api.Step("drain it%s, check what would be lost%s, and stop vcnd on it for good%s",
				api.Hint("vcnctl host drain %s --reason TEXT --wait", h.Name), api.Hint("--dry-run"), api.Hint("systemctl disable --now vcnd")),
			api.Step("it counts as dead after %s", deadAfter))
	}
	return h, nil
}

// forgotten returns a problem if a host was forgotten.
func forgotten(v *fsm.View, host string) error {
	f, ok := v.ForgottenHost(host)
	if !ok {
		return nil
	}
	text := fmt.Sprintf("this host was forgotten at %s", f.Time.Format(time.RFC3339))
	if f.By != "" {
		text += " by " + f.By
	}
	if f.Reason != "" {
		text += ": " + f.Reason
	}
	return refuse(api.CodeForbidden, text, "to use the machine again, empty vcnd's data directory and join as a new host, with a new token (vcnctl token create --kind join)")
}

// nameTaken returns the problem of a new host that has the name of another one.
func nameTaken(v *fsm.View, name string) error {
	if h, ok := v.HostByName(name); ok && h.Status != model.HostAlive {
		return refuse(api.CodeConflict, fmt.Sprintf("another host is named %s, and it is %s", name, h.Status),
			fmt.Sprintf("if this machine replaces it, remove the old one first: vcnctl host forget %s. Else give this host another name in its configuration", name))
	}
	return refuse(api.CodeConflict, "another host is named "+name,
		fmt.Sprintf("give this host another name in its configuration; vcnctl host list shows all. If this machine replaces %s, wait until that is dead, and run vcnctl host forget %s", name, name))
}
