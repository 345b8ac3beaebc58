package httpapi

import (
	"bytes"
	"cmp"
	"context"
	"net/http"
	"reflect"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

type changeRoutes group[changeControl]

// changeControl changes, parks and resumes a reservation.
type changeControl interface {
	Change(ctx context.Context, who caller.Caller, id string, ch api.Change, lossOf string) (*model.Reservation, error)
	PlanChange(ctx context.Context, who caller.Caller, id string, ch api.Change, lossOf string) (api.ChangePlan, error)
	Park(ctx context.Context, who caller.Caller, id string, req api.ParkRequest) (*model.Reservation, error)
	Keep(ctx context.Context, who caller.Caller, id string) (*model.Reservation, error)
	MovePatch(ctx context.Context, who caller.Caller, id string, req api.PatchMoveRequest) (*model.Reservation, error)
	PatchWarning(r *model.Reservation) string
	Resume(ctx context.Context, who caller.Caller, id string, slot api.Slot) (*model.Reservation, error)
	PlanResume(ctx context.Context, who caller.Caller, id string, slot api.Slot) (api.Plan, error)
	Explain(who caller.Caller, id string) (api.Explanation, error)
}

func (s changeRoutes) registerChanges() {
	one := api.PathReservations + "/{id}"
	byName := []int{http.StatusNotFound}
	change := repeats(withKey, operation("changeReservation", http.MethodPatch, one, "Change a reservation",
		"All of it is changed, or nothing. With dryRun=true the answer is a ChangePlan, and nothing is changed. A change that deletes data wants allowDataLoss with the reservation's name; "+
			"without it the answer is 409 with code data_loss. An extension that does not fit is 409 with code no_fit, what blocks it in reasons and the longest possible end in until. "+
			"With an Idempotency-Key, a change that was made is not made again within a day, however often it is asked for.", 200, caller.Change, byName...))
	change.Responses = map[string]*huma.Response{"200": jsonAnswer(s, "With dryRun=true: a ChangePlan", reflect.TypeFor[api.Reservation](), reflect.TypeFor[api.ChangePlan]())}
	addRequest(s, change, s.changeReservation)
	addBody[api.ParkRequest](s, repeats(always, operation("parkReservation", http.MethodPost, one+"/park", "End a slot now and keep the volumes",
		"Repeating it changes nothing.", 202, caller.Release, byName...)), s.park).Required = false
	add(s, repeats(always, operation("keepReservation", http.MethodPost, one+"/keep", "Keep an idle cluster from being parked",
		"Its idle time begins anew. For a cluster that is in use it changes nothing.", 200, caller.Change, http.StatusNotFound, http.StatusConflict)), s.keep)
	addBody[api.PatchMoveRequest](s, repeats(always, operation("movePatch", http.MethodPost, one+"/patch", "Move the announced restart for updates",
		"It can be earlier, or as late as patching.restart.latest. What patching.drops names of its nodes is dropped then.",
		200, caller.Reinstall, http.StatusNotFound, http.StatusConflict)), s.movePatch)
	resume := repeats(withKey, operation("resumeReservation", http.MethodPost, one+"/resume", "Bring a parked cluster back in a new slot",
		"A slot without for, end and latest lasts until the cluster's formerEnd, if that is ahead. With dryRun=true the answer is a Plan, and nothing is booked.",
		200, caller.Book, byName...))
	resume.Responses = map[string]*huma.Response{"200": jsonAnswer(s, "With dryRun=true: a Plan", reflect.TypeFor[api.Reservation](), reflect.TypeFor[api.Plan]())}
	addRequest(s, resume, s.resume)
	add(s, operation("explainReservation", http.MethodGet, one+"/explain", "Why it is where it is, and what stands in the way of more", "", 200, caller.Read, http.StatusNotFound, http.StatusConflict), s.explain)
}

type changeIn struct {
	FindIn
	Key           string `header:"Idempotency-Key" maxLength:"200" doc:"any text, new for each new request; remembered for a day"`
	DryRun        bool   `query:"dryRun" doc:"only say what would be changed, and how"`
	AllowDataLoss string `query:"allowDataLoss" maxLength:"100" doc:"the reservation's name: confirms the losses of data that the plan of the change lists"`
	BodyIn
}

type anyOut struct {
	Indexed
	Warned
	Body any
}

func (s changeRoutes) changeReservation(ctx context.Context, in *changeIn, ch api.Change) (*anyOut, error) {
	who, v := callerOf(ctx), s.cfg.State.View()
	r, err := ownedReservations.find(v, who, in.FindIn)
	if had, ok := in.before(v, who, r, ch.Name); ok {
		r = had
	} else if err != nil {
		return nil, err
	}
	if in.DryRun {
		plan, err := s.control.PlanChange(ctx, who, r.ID, ch, in.AllowDataLoss)
		return &anyOut{Indexed: at(v.Index()), Body: plan}, err
	}
	now, err := s.control.Change(ctx, who.WithKey(in.keyOf(r)), r.ID, ch, in.AllowDataLoss)
	out, err := s.changed(ctx, now, err)
	if err == nil {
		out.Warned = s.warnOfAccounts(now, slices.Concat(ch.Users, ch.AddUsers))
		if len(ch.Workers)+len(ch.UpTo)+len(ch.Shapes)+len(ch.AddGroups) > 0 {
			out.addWarning(now.Spec.SizeWarning().String())
		}
		if ch.Expose != nil {
			out.warnOfNAT(v, now)
		}
		if ch.MovesSlot() {
			out.warnOfShutdowns(v, fsm.SlotOf(now))
		}
	}
	return out, err
}

// keyOf is the key as the state remembers it: of one reservation, whether it was
// asked for by name or by id, as the same text may be a key for another.
func (in *changeIn) keyOf(r model.Reservation) string {
	if in.Key == "" {
		return ""
	}
	return in.Key + " " + r.ID
}

// before is the reservation that this request has changed when it came before, if
// that is not the one found now: its name is another since, the one that it was
// given, or it is over and a new one has its name.
func (in *changeIn) before(v *fsm.View, who caller.Caller, found model.Reservation, newName *string) (model.Reservation, bool) {
	changed := func(r model.Reservation) bool {
		_, _, ok := v.KeyOf(r.Project, in.keyOf(r))
		return ok
	}
	if in.Key == "" || found.ID == in.ID || changed(found) {
		return model.Reservation{}, false
	}
	for r := range ownedReservations.list(v, who, cmp.Or(in.Project, who.Project)) {
		named := r.Name == in.ID || newName != nil && r.Name == *newName
		if named && changed(*r) {
			return *r, true
		}
	}
	return model.Reservation{}, false
}

// shown returns a reservation as it is after a command about it.
func (s *Server) shown(ctx context.Context, r *model.Reservation) (Indexed, api.Reservation) {
	v := s.cfg.State.View()
	if now, ok := v.Reservation(r.ID); ok {
		r = &now
	}
	return at(v.Index()), s.presenter(v).For(callerOf(ctx)).Reservation(*r)
}

// changed answers a request that could also have been a dry run.
func (s changeRoutes) changed(ctx context.Context, r *model.Reservation, err error) (*anyOut, error) {
	if err != nil {
		return nil, err
	}
	index, body := s.shown(ctx, r)
	return &anyOut{Indexed: index, Body: body}, nil
}

// toReservation does something to a reservation, and answers with it.
func (s *Server) toReservation(ctx context.Context, in FindIn, do func(context.Context, caller.Caller, string) (*model.Reservation, error)) (*oneOf[api.Reservation], error) {
	r, err := ownedReservations.find(s.cfg.State.View(), callerOf(ctx), in)
	if err != nil {
		return nil, err
	}
	done, err := do(ctx, callerOf(ctx), r.ID)
	if err != nil {
		return nil, err
	}
	index, body := s.shown(ctx, done)
	return &oneOf[api.Reservation]{index, body}, nil
}

func (s changeRoutes) park(ctx context.Context, in *findBodyIn) (*oneOf[api.Reservation], error) {
	var req api.ParkRequest
	if len(bytes.TrimSpace(in.RawBody)) > 0 {
		if err := in.read(ctx, &req); err != nil {
			return nil, err
		}
	}
	return s.toReservation(ctx, in.FindIn, func(ctx context.Context, who caller.Caller, id string) (*model.Reservation, error) {
		return s.control.Park(ctx, who, id, req)
	})
}

func (s changeRoutes) keep(ctx context.Context, in *FindIn) (*oneOf[api.Reservation], error) {
	return s.toReservation(ctx, *in, s.control.Keep)
}

func (s changeRoutes) movePatch(ctx context.Context, in *findBodyIn) (*oneOf[api.Reservation], error) {
	var req api.PatchMoveRequest
	if err := in.read(ctx, &req); err != nil {
		return nil, err
	}
	return s.toReservation(ctx, in.FindIn, func(ctx context.Context, who caller.Caller, id string) (*model.Reservation, error) {
		return s.control.MovePatch(ctx, who, id, req)
	})
}

func (s changeRoutes) resume(ctx context.Context, in *findBookingIn, slot api.Slot) (*anyOut, error) {
	v := s.cfg.State.View()
	r, err := ownedReservations.find(v, callerOf(ctx), in.FindIn)
	if err != nil {
		return nil, err
	}
	if in.DryRun {
		plan, err := s.control.PlanResume(ctx, callerOf(ctx), r.ID, slot)
		return &anyOut{Indexed: at(v.Index()), Body: plan}, err
	}
	done, err := s.control.Resume(ctx, callerOf(ctx).WithKey(in.Key), r.ID, slot)
	out, err := s.changed(ctx, done, err)
	if err == nil {
		out.Warning = s.control.PatchWarning(done)
		out.warnOfShutdowns(v, fsm.SlotOf(done))
	}
	return out, err
}

func (s changeRoutes) explain(ctx context.Context, in *FindIn) (*oneOf[api.Explanation], error) {
	who := callerOf(ctx)
	v := s.cfg.State.View()
	r, err := ownedReservations.find(v, who, *in)
	if err != nil {
		return nil, err
	}
	e, err := s.control.Explain(who, r.ID)
	return &oneOf[api.Explanation]{at(v.Index()), e}, err
}
