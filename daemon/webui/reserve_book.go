package webui

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/blueprint"
	"vcn/api/wording"
)

// bookTimeMax bounds the steps of one booking together.
const bookTimeMax = 2 * time.Minute

// errNoLinks marks a failure after the booking, which stays.
var errNoLinks = errors.New("the links were not made")

// bookForm makes the data volume, books, and makes the personal links. It returns the page of what is booked.
//
// A form that is sent twice does each step once: their keys are made of the form's own number and of what it
// asks for. The steps go on when the browser gives up, as it does with the first of two clicks.
func bookForm(ctx context.Context, v *visit, f reserveForm, want wanted) (page string, err error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), bookTimeMax)
	defer cancel()
	var course string
	err = withNewVolume(ctx, v, f, want, func() (err error) {
		course, err = bookSpec(ctx, v, f, want.Spec)
		return err
	})
	if err != nil {
		return "", err
	}
	if slices.ContainsFunc(slices.Concat(want.Users, want.Each), func(u api.User) bool { return u.Link }) {
		if _, err := v.MakeLinks(ctx, course, api.LinksRequest{}); err != nil {
			return "", errors.Join(err, errNoLinks)
		}
	}
	if want.Several() || len(want.People.People) > 0 {
		return "/courses/" + course, nil
	}
	return "/clusters/" + course, nil
}

// withNewVolume makes the form's data volume, if it has a new one, and then calls book. A refusal deletes the volume again.
func withNewVolume(ctx context.Context, v *visit, f reserveForm, want wanted, book func() error) error {
	if want.NewVolume == nil {
		return book()
	}
	return blueprint.WithVolume(ctx, v, *want.NewVolume, formKey(f, fmt.Append(nil, *want.NewVolume)), func() error {
		if err := want.scheduleNewVolume(ctx, v); err != nil {
			return err
		}
		return book()
	})
}

// bookSpec books a cluster or a series, and returns its id.
func bookSpec(ctx context.Context, v *visit, f reserveForm, spec api.Spec) (string, error) {
	text, err := json.Marshal(spec)
	if err != nil {
		return "", err
	}
	var r api.Reservation
	switch key := formKey(f, append(text, f.Get("wait")...)); {
	case spec.Several():
		result, err := v.ReserveSeries(ctx, spec, f.Any("partial"), key)
		if err != nil || result.Series == nil {
			return "", errors.Join(err, errors.New("no series was made"))
		}
		return result.Series.ID, nil
	case f.Any("wait"):
		r, err = v.ReserveWaiting(ctx, spec, f.Get("wait"), key)
	default:
		r, err = v.Reserve(ctx, spec, key)
	}
	return r.ID, err
}

// formKey returns the idempotency key of one request of a form.
func formKey(f reserveForm, request []byte) string {
	sum := sha256.Sum256(append([]byte(f.Get("id")), request...))
	return hex.EncodeToString(sum[:16])
}

// failed says why a form has failed, and what it has left behind. If what the form has made is gone, the form gets a new
// id. With the old one, it would be answered with the same things again.
func (f reserveForm) failed(err error) *api.Problem {
	const once = "Send the form again in a few seconds. It is not booked twice."
	p := *problemOf(err)
	isSpent := p.Kind == api.CauseKeySpent || errors.Is(err, errNoLinks) && p.Code == api.CodeConflict
	if isSpent || errors.Is(err, blueprint.ErrVolumeRemoved) {
		f.Set("id", rand.Text())
	}
	switch {
	case isSpent:
		return &api.Problem{Status: http.StatusConflict, Detail: "This form was sent before, and nothing is booked by it now.", Next: "Check it, and send it again."}
	case errors.Is(err, errNoLinks):
		return &api.Problem{Status: http.StatusServiceUnavailable, Detail: "It is booked, but the personal links could not be made.", Reasons: []string{p.Detail}, Next: once}
	case p.Code == api.CodeNoLeader: // the answer may have been lost, and not the request
		return &api.Problem{Status: p.Status, Detail: "No host leads now, so it is not known whether the cluster is reserved.", Next: once}
	case errors.Is(err, blueprint.ErrNoVolume) && p.Code == api.CodeNoFit:
		p.Advise(wording.Do("Choose a smaller size of the homes, under Sizes."))
	case errors.Is(err, blueprint.ErrVolumeLeft):
		p.Advise(wording.Do("The new data volume for the homes could not be deleted again. This form takes it when it books."))
	}
	return &p
}
