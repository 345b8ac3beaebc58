package webui

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
)

// inProcess sends requests to a handler in this process. from is the address of the browser, which the handler
// sees as the remote address.
type inProcess struct {
	handler http.Handler
	from    string
}

// RoundTrip passes the handler's answer on through a pipe. So a long answer is never in memory whole, and the
// API counts a request as in flight until the page has read it.
func (t inProcess) RoundTrip(req *http.Request) (*http.Response, error) {
	in := req.Clone(req.Context())
	in.RemoteAddr, in.RequestURI, in.Host = t.from, req.URL.RequestURI(), req.URL.Host
	if in.Body == nil {
		in.Body = http.NoBody
	}
	body, pipe := io.Pipe()
	res := &http.Response{Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1, Body: body, ContentLength: -1, Request: req}
	a := &pipedAnswer{res: res, header: http.Header{}, pipe: pipe, begun: make(chan struct{})}
	go a.serve(t.handler, in)
	<-a.begun
	if err := req.Context().Err(); err != nil {
		body.Close()
		return nil, err
	}
	return res, nil
}

// pipedAnswer turns what a handler writes into a response.
type pipedAnswer struct {
	res    *http.Response
	header http.Header
	pipe   *io.PipeWriter
	begun  chan struct{} // closed once res has its status and headers
}

// serve runs the handler. If that aborts its answer with a panic, the body ends with an error.
func (a *pipedAnswer) serve(h http.Handler, r *http.Request) {
	defer r.Body.Close()
	defer func() {
		var aborted error
		if v := recover(); v != nil {
			aborted = fmt.Errorf("the answer broke off: %v", v)
		}
		a.WriteHeader(http.StatusOK)
		a.pipe.CloseWithError(cmp.Or(aborted, r.Context().Err()))
	}()
	h.ServeHTTP(a, r)
}

func (a *pipedAnswer) Header() http.Header { return a.header }

func (a *pipedAnswer) WriteHeader(status int) {
	if a.res.StatusCode == 0 && status >= http.StatusOK {
		a.res.StatusCode, a.res.Status, a.res.Header = status, http.StatusText(status), a.header.Clone()
		close(a.begun)
	}
}

func (a *pipedAnswer) Write(b []byte) (int, error) {
	a.WriteHeader(http.StatusOK)
	return a.pipe.Write(b)
}
