package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"regexp"
	"slices"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/internal/caller"
)

func (s bookingRoutes) registerOffers() {
	addRequest(s, repeats(withKey, operation("makeOffers", http.MethodPost, api.PathOffers, "When could I have this?",
		"Answers with what would fit: what was asked for, or the same later, fewer workers, another shape, a shorter slot, two slots. "+
			"The offers are held together for a while; one of them can be taken (POST /v1/reservations?offer=ID). "+
			"With an Idempotency-Key, repeating the same question answers with the same offers as long as they are held.", 200, caller.Book)), s.makeOffers)
	add(s, operation("listOffers", http.MethodGet, api.PathOffers, "The offers that are held",
		"A project's token sees its own project's. Those of one question share a hold.", 200, caller.Read), s.listOffers)
	one := api.PathOffers + "/{id}"
	add(s, operation("getOffer", http.MethodGet, one, "One held offer",
		"409 with code expired: it is not held any more. 404: that is not an offer's id.", 200, caller.Read, http.StatusNotFound, http.StatusConflict), s.getOffer)
	add(s, repeats(always, operation("releaseOffer", http.MethodDelete, one, "Give a hold back",
		"With all its alternatives. 409 with code expired: it is not held any more.", 204, caller.Book, http.StatusNotFound, http.StatusConflict)), s.releaseOffer)
}

type listOffersIn struct {
	// Project is the one that the request has chosen. A person's default project narrows nothing: the pages show all.
	Project string `header:"X-Vcn-Project" hidden:"true"`
}

func (s bookingRoutes) listOffers(ctx context.Context, in *listOffersIn) (*listOf[api.Offer], error) {
	index := s.cfg.State.View().Index() // read first: what follows is of this state or a later one
	offers := slices.DeleteFunc(s.control.HeldOffers(callerOf(ctx)), func(o api.Offer) bool { return in.Project != "" && o.Project != in.Project })
	return listAt(index, offers), nil
}

type keyedIn struct {
	Key string `header:"Idempotency-Key" maxLength:"200" doc:"any text, new for each new request; remembered as long as the offers are held"`
	BodyIn
}

type offersOut struct {
	Indexed
	Warned
	Body api.OfferList
}

func (s bookingRoutes) makeOffers(ctx context.Context, in *keyedIn, req api.OfferRequest) (*offersOut, error) {
	who := callerOf(ctx)
	if err := s.checkMaker(who, req.Spec.Project); err != nil {
		return nil, err
	}
	list, err := s.control.Offers(ctx, who.WithKey(in.Key), req)
	v := s.cfg.State.View()
	var slots []fsm.Slot
	for _, o := range list.Items {
		for _, part := range o.Parts {
			slots = append(slots, fsm.Slot{Start: part.Start, End: part.End})
		}
	}
	out := &offersOut{Indexed: at(v.Index()), Body: list}
	out.warnOfShutdowns(v, slots...)
	return out, err
}

// offerID is the form of an offer's id: that of its hold, and a number.
var offerID = regexp.MustCompile(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}-[0-9]+$`)

// offer finds a held offer that the asker may see. What is over is forgotten, so
// that any id of the right form may have been an offer.
func (s bookingRoutes) offer(ctx context.Context, id string) (api.Offer, error) {
	if !offerID.MatchString(id) {
		return api.Offer{}, newProblem(http.StatusNotFound, api.CodeNotFound, fmt.Sprintf("there is no offer %.100s", id), "").Advise(wording.Run("ask for offers", "when"))
	}
	o, err := s.control.Offer(id)
	switch who := callerOf(ctx); {
	case err != nil || who.Reaches(o.Project):
	case who.Sees(o.Project):
		err = needsRole(who, o.Project)
	default:
		_, err = s.control.Offer("") // as if there were none
	}
	return o, err
}

func (s bookingRoutes) getOffer(ctx context.Context, in *idIn) (*oneOf[api.Offer], error) {
	index := s.cfg.State.View().Index() // read first: what follows is of this state or a later one
	o, err := s.offer(ctx, in.ID)
	return &oneOf[api.Offer]{at(index), o}, err
}

func (s bookingRoutes) releaseOffer(ctx context.Context, in *idIn) (*struct{}, error) {
	if _, err := s.offer(ctx, in.ID); err != nil {
		return nil, err
	}
	return nil, s.control.ReleaseOffer(ctx, callerOf(ctx), in.ID)
}
