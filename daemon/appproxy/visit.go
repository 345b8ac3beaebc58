package appproxy

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"net/http"
	"net/http/httputil"
	"time"
)

const (
	visitsMax        = 16384
	visitRequestsMax = 512 // at once, with websockets
	// visitConnsMax leaves room for the account's terminals. More requests wait. Websockets do not count.
	visitConnsMax     = 32
	visitIdleConnsMax = 8
	visitIdleTimeMax  = time.Minute
	headerBytesMax    = 64 << 10 // of an application's answer
)

// visit is a Visit with its connections. All requests with one cookie share it, so that the leader is
// not asked for each.
type visit struct {
	life  context.Context
	end   context.CancelCauseFunc
	ready chan struct{} // closed when the two fields below are set

	Visit
	proxy *httputil.ReverseProxy

	// The proxy's mutex guards these.
	requests int
	idle     *time.Timer
}

// join counts one more request on the visit of a cookie, and begins that visit if there is none.
func (p *Proxy) join(r *http.Request, cookie string) (*visit, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	v := p.visits[cookie]
	if v == nil || v.life.Err() != nil {
		if len(p.visits) >= visitsMax {
			return nil, errBusy
		}
		v = &visit{ready: make(chan struct{})}
		v.life, v.end = context.WithCancelCause(p.life)
		v.idle = time.AfterFunc(visitIdleTimeMax, func() { p.endIfIdle(v) })
		p.visits[cookie] = v
		go p.keep(v, r.Clone(v.life), cookie)
	}
	if v.requests >= visitRequestsMax {
		return nil, errBusy
	}
	v.requests++
	return v, nil
}

// leave undoes join.
func (p *Proxy) leave(v *visit) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if v.requests--; v.life.Err() == nil {
		v.idle.Reset(visitIdleTimeMax)
	}
}

func (p *Proxy) endIfIdle(v *visit) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if v.requests == 0 {
		v.end(nil)
	}
}

// await waits until the Gate has let the visitor in, and returns why the visit has ended.
func (v *visit) await(ctx context.Context) error {
	select {
	case <-v.ready:
	case <-v.life.Done():
	case <-ctx.Done():
	}
	return cmp.Or(context.Cause(v.life), ctx.Err())
}

// keep enters the Gate, and cleans up when the visit has ended.
func (p *Proxy) keep(v *visit, first *http.Request, cookie string) {
	defer func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if v.idle.Stop(); p.visits[cookie] == v {
			delete(p.visits, cookie)
		}
	}()
	var err error
	if v.Visit, err = p.cfg.Gate.Enter(first, cookie, v.end); err != nil {
		v.end(err)
		return
	}
	transport := &http.Transport{
		DialContext:     func(context.Context, string, string) (net.Conn, error) { return v.Dial(v.life) },
		MaxConnsPerHost: visitConnsMax, MaxIdleConnsPerHost: visitIdleConnsMax, IdleConnTimeout: visitIdleTimeMax,
		MaxResponseHeaderBytes: headerBytesMax, DisableCompression: true,
	}
	defer transport.CloseIdleConnections()
	v.proxy = &httputil.ReverseProxy{
		Transport: transport, ModifyResponse: filterAnswer,
		Rewrite: func(r *httputil.ProxyRequest) { filterRequest(r, v.Account) },
		ErrorHandler: func(w http.ResponseWriter, r *http.Request, err error) {
			p.explain(w, r, cmp.Or(context.Cause(v.life), err))
		},
		ErrorLog: slog.NewLogLogger(p.cfg.Log.Handler(), slog.LevelDebug),
	}
	close(v.ready)
	<-v.life.Done()
}
