package httpapi

import (
	"context"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"vcn/api"
	"vcn/daemon/bugreport"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

const (
	// pathReportPart is where a host is asked for its part of a bug report: GET bugreport.HostPart.
	pathReportPart = "/internal/report-part"

	reportEventsMax = 2000
	reportLinesMax  = 100_000 // of all hosts' logs together
	reportHostMax   = 8 * time.Second
)

func (s doctorRoutes) registerReport() {
	op := operation("getReport", http.MethodGet, api.PathReport, "An archive for a bug report",
		"It has versions, configuration, findings, checks, and recent events and logs. It has no secret, and no name of a person, project or cluster.", 200, caller.ManageHosts)
	op.Responses["200"].Content = map[string]*huma.MediaType{"application/zip": {Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}}}
	add(s, op, s.report)
}

func (s doctorRoutes) report(ctx context.Context, _ *nothing) (*fileAnswer, error) {
	v := s.cfg.State.View()
	show, machines := s.presenter(v), v.Machines()
	r := bugreport.Report{Made: time.Now(), Status: s.status(s.checkUp(false)), Hosts: show.Hosts(s.cfg.Cluster.Members()), Parts: map[string]bugreport.HostPart{},
		Events: show.Events(v.LastEvents(reportEventsMax, func(*model.Event) bool { return true }))}
	parts := make([]bugreport.HostPart, len(machines))
	var asks sync.WaitGroup
	for i, h := range machines {
		asks.Go(func() { parts[i] = s.reportPartOf(ctx, h.ID, reportLinesMax/len(machines)) })
	}
	r.Findings = s.findings(ctx, s.stalled(ctx))
	if s.cfg.Checker != nil {
		r.Checks = s.cfg.Checker.Checks()
	}
	asks.Wait()
	for i, h := range machines {
		r.Parts[h.Name] = parts[i]
	}
	archive, err := r.Zip()
	return &fileAnswer{at(v.Index()), "application/zip", archive}, err
}

func (s *Server) reportPartOf(ctx context.Context, host string, lines int) (part bugreport.HostPart) {
	ctx, cancel := context.WithTimeout(ctx, reportHostMax)
	defer cancel()
	var err error
	if host == s.cfg.HostID {
		part, err = s.ownReportPart(lines)
	} else {
		err = s.askHost(ctx, host, pathReportPart+"?lines="+strconv.Itoa(lines), "", 2*bugreport.LinesMax*bugreport.LineBytesMax, &part)
	}
	if err != nil {
		return bugreport.HostPart{Missing: "The host does not answer: " + bugreport.Cause(err) + "\n"}
	}
	return part
}

func (s *Server) ownReportPart(lines int) (bugreport.HostPart, error) {
	if s.cfg.ReportPart == nil {
		return bugreport.HostPart{}, nil
	}
	return s.cfg.ReportPart(lines)
}

func (s *Server) serveReportPart(w http.ResponseWriter, r *http.Request) {
	lines, _ := strconv.Atoi(r.URL.Query().Get("lines")) // none, unless it is a number
	part, err := s.ownReportPart(lines)
	s.reply(w, r, part, err)
}
