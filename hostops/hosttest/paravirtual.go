package hosttest

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	"vcn/hostops"
)

// domainCall is one call for a machine that runs.
type domainCall func(*testing.T, context.Context, DomainsEnv, hostops.DomainSpec) error

// unlessParavirtual returns a case as it is for full machines. A paravirtual one must refuse the call, and go on.
func unlessParavirtual(full func(*testing.T, context.Context, DomainsEnv), call domainCall) func(*testing.T, context.Context, DomainsEnv) {
	return func(t *testing.T, ctx context.Context, e DomainsEnv) {
		if !e.Paravirtual {
			full(t, ctx, e)
			return
		}
		s := e.Spec("compute-0", 1)
		before := ensureDomain(t, ctx, e, s)
		err := call(t, ctx, e, s)
		if after := domain(t, ctx, e, s); !errors.Is(err, errors.ErrUnsupported) || after.State != hostops.DomainRunning || !after.Started.Equal(before.Started) {
			t.Errorf("%v, want ErrUnsupported. Then it is %+v", err, after)
		}
	}
}

func send(_ *testing.T, ctx context.Context, e DomainsEnv, s hostops.DomainSpec) error {
	_, err := e.Domains.Send(ctx, s.Reservation, s.Node, hostops.Outgoing{Memory: io.Discard, Answers: strings.NewReader(""), PauseMax: Patience})
	return err
}

func mirror(t *testing.T, ctx context.Context, e DomainsEnv, s hostops.DomainSpec) error {
	return e.Mirrors.Mirror(ctx, s.Reservation, s.Node, s.Generation, []hostops.DataDisk{{Disk: e.Disk(t)}}, 0)
}

func limit(_ *testing.T, ctx context.Context, e DomainsEnv, s hostops.DomainSpec) error {
	return e.Domains.Limit(ctx, s.Reservation, s.Node, s.Generation, hostops.DiskLimits{IOPS: 100})
}
