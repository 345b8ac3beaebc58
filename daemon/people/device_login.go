package people

import (
	"bytes"
	"context"
	"errors"
	"net/netip"
	"sync"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/refusal"
	"vcn/fsm"
	"vcn/internal/caller"
	"vcn/internal/limit"
)

// deviceWaitMax is how long a person waits for the next request of a program, which asks every two seconds.
const deviceWaitMax = 8 * time.Second

// deviceLogins brings the requests of programs that wait for a login to the people who look for them.
// Only a person's request takes room here, and only while it is served. So anonymous requests can
// neither fill it nor push anybody out.
type deviceLogins struct {
	mu      sync.Mutex
	waiting map[chan device]string // the code that each request looks for
}

// device is one request of a program.
type device struct {
	api.Device
	secret string
}

// offer hands a request to all who wait for its code.
func (d *deviceLogins) offer(asks device) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for to, code := range d.waiting {
		if code == asks.Code {
			to <- asks
			delete(d.waiting, to)
		}
	}
}

// await returns the next request with a code.
func (d *deviceLogins) await(ctx context.Context, typed string) (device, error) {
	defer limit.Yield(ctx)()
	code, err := api.ParseDeviceCode(typed)
	if f, ok := errors.AsType[api.FieldError](err); ok {
		return device{}, api.Invalid("this is no code of a login", []api.FieldError{f})
	}
	next := make(chan device, 1)
	d.mu.Lock()
	if d.waiting == nil {
		d.waiting = map[chan device]string{}
	}
	d.waiting[next] = code
	d.mu.Unlock()
	defer func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		delete(d.waiting, next)
	}()
	ctx, cancel := context.WithTimeout(ctx, deviceWaitMax)
	defer cancel()
	select {
	case asks := <-next:
		return asks, nil
	case <-ctx.Done():
		return device{}, refusal.Advise(api.CodeNotFound, "no program waits with the code "+code,
			api.Step("compare the code with what the login command shows%s, and leave the command running", api.Hint("vcnctl login")))
	}
}

// PollDevice returns the text of a program's token if a person has confirmed its login, and else "".
// It writes nothing.
func (svc *Service) PollDevice(req api.DeviceRequest, address string) (string, error) {
	if errs := req.Validate(); len(errs) > 0 {
		return "", api.Invalid("", errs)
	}
	for _, operator := range []bool{false, true} {
		text, want, err := svc.session(req.Secret, operator)
		if err != nil {
			return "", err
		}
		if s, ok := svc.leader.View().Session(want.ID); ok && bytes.Equal(s.Hash, want.Hash) {
			return text, nil
		}
	}
	svc.deviceLogins.offer(device{api.Device{Code: api.DeviceCode(req.Secret), Client: req.Client, Address: hostOf(address)}, req.Secret})
	return "", nil
}

// Device returns the program that waits with a code.
func (svc *Service) Device(ctx context.Context, code string) (api.Device, error) {
	asks, err := svc.deviceLogins.await(ctx, code)
	return asks.Device, err
}

// ConfirmDevice logs the program that waits with a code in, as the person who asks.
func (svc *Service) ConfirmDevice(ctx context.Context, who caller.Caller, code string) (api.Device, error) {
	asks, err := svc.deviceLogins.await(ctx, code)
	if err != nil {
		return api.Device{}, err
	}
	p, _ := svc.leader.View().Person(who.Person)
	_, s, err := svc.session(asks.secret, p.Operator)
	if err != nil {
		return api.Device{}, err
	}
	s.Client = asks.Client
	err = svc.leader.Apply(ctx, fsm.SessionBegin{Session: s, From: who.Token})
	if errors.Is(err, fsm.ErrExists) {
		err = refusal.Advise(api.CodeConflict, "the code "+asks.Code+" is confirmed already", wording.See("whoami", "says as whom"))
	}
	return asks.Device, svc.leader.Problem(err)
}

// hostOf returns the IP address in the remote address of a request.
func hostOf(remote string) string {
	address, err := netip.ParseAddrPort(remote)
	if err != nil {
		return "unknown"
	}
	return address.Addr().Unmap().WithZone("").String()
}
