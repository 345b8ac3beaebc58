package httpapi

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"runtime/pprof"
	"strconv"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"vcn/api"
	"vcn/internal/caller"
	"vcn/internal/limit"
	"vcn/internal/pause"
)

const (
	// pathPprof is where the leader asks a host for a profile: GET, the bytes in JSON.
	pathPprof     = "/internal/pprof"
	pprofBytesMax = 32 << 20
	pprofSlack    = 15 * time.Second
)

type pprofIn struct {
	ID      string `path:"id" maxLength:"100" doc:"name or id of the host"`
	Kind    string `query:"kind" enum:"cpu,heap,allocs,goroutine" default:"cpu"`
	Seconds int    `query:"seconds" minimum:"1" maximum:"60" default:"10" doc:"how long the profile of the processor is taken"`
}

func (s *Server) registerPprof() {
	op := operation("getHostPprof", http.MethodGet, api.PathHosts+"/{id}/pprof", "A profile of a host's vcnd, for go tool pprof",
		"It has stacks and counts, and nothing of the memory's content. 409: the host is away, or takes such a profile already.",
		200, caller.ManageHosts, http.StatusNotFound, http.StatusConflict)
	op.Responses["200"].Content = map[string]*huma.MediaType{contentType: {Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}}}
	add(s, op, s.fetchPprof)
}

func (s *Server) fetchPprof(ctx context.Context, in *pprofIn) (*fileAnswer, error) {
	v := s.cfg.State.View()
	h, err := findHost(v, in.ID)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Duration(in.Seconds)*time.Second+pprofSlack)
	defer cancel()
	var profile []byte
	if h.ID == s.cfg.HostID {
		profile, err = takePprof(ctx, in.Kind, in.Seconds)
	} else {
		err = s.askHost(ctx, h.ID, fmt.Sprintf("%s?kind=%s&seconds=%d", pathPprof, in.Kind, in.Seconds), "", pprofBytesMax, &profile)
	}
	if _, refused := errors.AsType[*api.Problem](err); err != nil && !refused {
		return nil, newProblem(http.StatusConflict, api.CodeConflict, "host "+h.Name+" does not answer", "its own log may say why: journalctl -u vcnd")
	}
	return &fileAnswer{at(v.Index()), contentType, profile}, err
}

func (s *Server) servePprof(w http.ResponseWriter, r *http.Request) {
	seconds, _ := strconv.Atoi(r.URL.Query().Get("seconds")) // the leader has checked it
	profile, err := takePprof(r.Context(), r.URL.Query().Get("kind"), seconds)
	s.reply(w, r, profile, err)
}

func takePprof(ctx context.Context, kind string, seconds int) ([]byte, error) {
	defer limit.Yield(ctx)()
	var out bytes.Buffer
	if profile := pprof.Lookup(kind); profile != nil {
		err := profile.WriteTo(&out, 0)
		return out.Bytes(), err
	}
	if pprof.StartCPUProfile(&out) != nil {
		return nil, newProblem(http.StatusConflict, api.CodeConflict, "the host takes a profile of its processor already", "try again in a minute")
	}
	pause.For(ctx, time.Duration(seconds)*time.Second)
	pprof.StopCPUProfile()
	return out.Bytes(), ctx.Err()
}
