package webui_test

import (
	"context"
	"net/url"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

func TestAHostIsForgottenAndAnOwnerChoosesOnThePages(t *testing.T) {
	s := newStage(t, controltest.Options{Backups: func(context.Context, string) ([]api.Backup, error) { return nil, nil }})
	r := s.reserve(controltest.Spec("lab", 1))
	s.Settle()
	lab, _ := s.FSM.View().Reservation(r.ID)
	store := lab.Nodes[0].Location().Server()
	owner, operator, path := s.visitor(s.token(lab.Project)), s.visitor(s.Operator), "/hosts/"+store+"/forget"
	operator.get(path).wants(t, "It is alive", "lab.homes")
	owner.post(path, url.Values{"off": {"on"}}).refused(t, 403)

	s.Gossip.Set(store, model.HostDead)
	s.Apply(fsm.HostStatusSet{Host: store, Status: model.HostDead})
	operator.get("/hosts/"+store).wants(t, path)
	operator.post(path, nil).refused(t, 422, "switched off")
	operator.post(path, url.Values{"off": {"on"}, "restore": {"on"}}).wants(t, "is forgotten", "These volumes are still lost")
	owner.get("/clusters/"+r.ID).wants(t, "It has no backup", "/volumes/lab.homes/restore")
	// The frontend has no new disk yet. The page shows the refusal that its form would get.
	restore := "/volumes/" + fsm.HomeDiskID(r.ID) + "/restore"
	owner.get(restore).lacks(t, "Start empty")
	owner.post(restore, url.Values{"empty": {"on"}}).refused(t, 409)

	lab, _ = s.FSM.View().Reservation(r.ID)
	other := controltest.HostID(1)
	if store == other {
		other = controltest.HostID(2)
	}
	s.Apply(fsm.FrontendRebuild{Reservation: r.ID, Modified: lab.Modified, Storage: other, Volume: "v-new", User: "u", Secret: "0123456789ab"})
	owner.get("/volumes/lab.homes/restore?project="+lab.Project).wants(t, "Start empty")
	owner.post(restore, url.Values{"empty": {"on"}}).wants(t, "lab.homes")
	operator.get(path).wants(t, "No volume is still lost")
}
