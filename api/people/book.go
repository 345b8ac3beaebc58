package people

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/api"
)

// Room returns an error if a cluster would have more accounts than it may. Each code counts as the
// account that it becomes.
func Room(accounts, codes int) error {
	if accounts+codes <= api.AccountsMax {
		return nil
	}
	return api.FieldError{Field: "list", Value: fmt.Sprintf("%d accounts and %d codes", accounts, codes),
		Want: fmt.Sprintf("at most %d together on one cluster. Cut the list, and book a cluster for each part", api.AccountsMax)}
}

// Code is a one-time code that was made with a booking.
type Code struct {
	api.KeyCode
	Cluster string
}

// Booking is a booking whose people need one-time codes.
type Booking struct {
	Spec  api.Spec
	Codes []api.CodeAccount
	// Reserve books, and returns all reservations that it made, by their start (see [Made]).
	Reserve func(context.Context) ([]api.Reservation, error)
	// Standing has the ids of reservations that an earlier request made. They are never released.
	Standing []string
}

// graceTime is how long an interrupted [Book] waits for each of the booking's answer and its release.
const graceTime = 2 * time.Second

// undoTime bounds the release of one reservation.
const undoTime = 30 * time.Second

// ErrUndone marks the error of a [Book] that has released its booking again.
var ErrUndone = errors.New("the booking was released again")

// LeftError says that a [Book] failed and could not release all that it had booked.
type LeftError struct {
	Cause error
	Names []string // of the reservations that are left
}

func (e *LeftError) Error() string {
	return fmt.Sprintf("%v; %d reservations could not be released again", e.Cause, len(e.Names))
}

func (e *LeftError) Unwrap() error { return e.Cause }

// Book books and makes the codes. If the codes fail or the context ends, it releases what it has
// booked. The error then is [ErrUndone] or a [*LeftError], beside its cause.
func Book(ctx context.Context, hosts Hosts, b Booking) ([]Code, error) {
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	// A request that is cut off may still be carried out. Only its answer says what to release.
	lasting, stop := outlast(ctx)
	made, err := b.Reserve(lasting)
	stop()
	if err != nil {
		return nil, err
	}
	codes, err := b.makeCodes(ctx, hosts, made)
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	made = slices.DeleteFunc(slices.Clone(made), func(r api.Reservation) bool { return slices.Contains(b.Standing, r.ID) })
	if err == nil || len(made) == 0 {
		return codes, err
	}
	for i, r := range made {
		if release(ctx, hosts, r.ID) != nil {
			left := &LeftError{Cause: err}
			for _, r := range made[i:] {
				left.Names = append(left.Names, r.Name)
			}
			return nil, left
		}
	}
	return nil, errors.Join(err, ErrUndone)
}

func release(ctx context.Context, hosts Hosts, id string) error {
	lasting, stop := outlast(ctx)
	defer stop()
	bounded, cancel := context.WithTimeout(lasting, undoTime)
	defer cancel()
	_, err := hosts.Release(bounded, id)
	return err
}

// outlast returns a context that ends graceTime after ctx, or after now if that has ended.
func outlast(ctx context.Context) (context.Context, func()) {
	lasting, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() {
		select {
		case <-time.After(graceTime):
			cancel(context.Cause(ctx))
		case <-lasting.Done():
		}
	})
	return lasting, func() { stop(); cancel(nil) }
}

// makeCodes makes the codes: each on its owner's cluster, or all on the first date.
func (b Booking) makeCodes(ctx context.Context, hosts Hosts, made []api.Reservation) ([]Code, error) {
	each := len(b.Spec.Each) > 0
	if !each {
		made = made[:min(1, len(made))]
	}
	var out []Code
	for _, r := range made {
		accounts := slices.DeleteFunc(slices.Clone(b.Codes), func(a api.CodeAccount) bool {
			return each && b.Spec.EachName(a.Name) != r.Name || slices.ContainsFunc(r.Spec.Users, func(u api.User) bool { return u.Name == a.Name })
		})
		if len(accounts) == 0 {
			continue
		}
		codes, err := hosts.CreateCodes(ctx, r.ID, api.CodesRequest{Accounts: accounts})
		if err != nil {
			return nil, err
		}
		for _, c := range codes {
			out = append(out, Code{c, r.Name})
		}
	}
	return out, nil
}

// Made returns the reservations that a request for several has booked, by their start.
func Made(result api.SeriesResult) []api.Reservation {
	if result.Series == nil {
		return nil
	}
	made := slices.DeleteFunc(slices.Clone(result.Series.Reservations), func(r api.Reservation) bool {
		over := r.State == api.StateEnded || r.State == api.StateFailed || r.State == api.StateCancelled
		return over || !slices.ContainsFunc(result.Booked, func(d api.SeriesDate) bool { return d.Name == r.Name })
	})
	slices.SortStableFunc(made, func(a, b api.Reservation) int { return a.Start.Compare(b.Start) })
	return made
}
