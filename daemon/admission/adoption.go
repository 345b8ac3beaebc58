package admission

import (
	"context"
	"fmt"
	"io"
	"log/slog"

	"vcn/cluster"
	"vcn/daemon/config"
	"vcn/daemon/identity"
	"vcn/internal/place"
)

// Adoption makes this machine the host whose data directory it has. PlanAdoption makes one and changes
// nothing but outdated credentials.
type Adoption struct {
	c       config.Config
	id      identity.Identity
	was     string
	inquiry *cluster.Inquiry
}

// PlanAdoption is the first half of "vcnd adopt". It refuses while the host runs, here or elsewhere.
func PlanAdoption(ctx context.Context, c config.Config) (*Adoption, error) {
	id, err := identity.Load(c.DataDir)
	if err != nil {
		return nil, err
	}
	if err := holdsAddress(c); err != nil {
		return nil, err
	}
	if err := CatchUp(ctx, c, &id, slog.New(slog.DiscardHandler)); err != nil {
		return nil, err
	}
	a := &Adoption{c: c, id: id, was: id.Place.Address}
	if a.inquiry, err = newInquiry(c, id, slog.New(slog.DiscardHandler)); err != nil {
		return nil, err
	}
	heard := a.inquiry.Ask(ctx)
	if a.id.Place, err = place.Adopt(id.Place, identity.ReadPlace(c), heard); err != nil {
		return nil, fmt.Errorf("adopt host %s: %w: switch that machine off first", id.Name, err)
	}
	if heard.Known.Address != "" {
		a.was = heard.Known.Address
	}
	return a, nil
}

// Describe says what Do will do.
func (a *Adoption) Describe(w io.Writer) {
	fmt.Fprintf(w, `This machine becomes host %s, which last ran at %s. It starts the nodes of that host.
The other machine must be off, with its guests: a node that runs twice spoils its disk.
If vcnd starts there again, it is refused.
`, a.id.Name, a.was)
}

// Do keeps the new place. While no other host leads, the log stays: the cluster may need this vote.
func (a *Adoption) Do() error {
	if a.inquiry.Led {
		if err := a.inquiry.DropLog(); err != nil {
			return err
		}
	}
	return identity.Save(a.c.DataDir, a.id)
}
