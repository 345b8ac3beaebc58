package webui

import (
	"net/http"
	"net/url"
	"time"

	"vcn/api"
	"vcn/api/wording"
)

const rebootsAddress = "/reboots"

// rebootsBody is the page of the plan of reboots.
type rebootsBody struct {
	Hosts []api.Host
	// Plan is the latest one, or the dry run of Request if that is set.
	Plan    api.RebootPlan
	Request *api.RebootRequest
	Problem *api.Problem
}

// Notes says who notices the reboot of a host.
func (rebootsBody) Notes(h api.HostReboot) string { return wording.RebootNotes(h) }

// Command returns the command that does what Request asks for.
func (b rebootsBody) Command() string {
	words := []string{"vcnctl", "host", "reboot"}
	for _, h := range b.Plan.Hosts {
		words = append(words, h.Host)
	}
	words = append(words, "--disks", string(b.Plan.Disks))
	if !b.Plan.Deadline.IsZero() {
		words = append(words, "--by", b.Plan.Deadline.UTC().Format("2006-01-02T15:04Z"))
	}
	if !b.Plan.Start.IsZero() {
		words = append(words, "--start", b.Plan.Start.UTC().Format("2006-01-02T15:04Z"))
	}
	if b.Plan.Hours != "" {
		words = append(words, "--hours", string(b.Plan.Hours), "--zone", b.Plan.Zone)
	}
	return command(words...)
}

func (s *Server) rebootRoutes(mux *http.ServeMux) {
	p := formPage[rebootsBody]{s, mux, "reboots", "hosts", func(rebootsBody) string { return "Reboots" }, forOperators(loadReboots)}
	p.serve(rebootsAddress)
	mux.HandleFunc("GET /live"+rebootsAddress, s.live(p.name, p.liveData, followSlowly))
	p.form(rebootsAddress, func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		if err := r.ParseForm(); err != nil {
			return "", err
		}
		req, err := rebootRequestOf(r.PostForm, v)
		if err == nil {
			_, err = v.PlanReboots(r.Context(), req, false)
		}
		return rebootsAddress, err
	})
	p.form(rebootsAddress+"/cancel", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		return rebootsAddress, v.CancelReboots(r.Context())
	})
}

func loadReboots(r *http.Request, v *visit) (b rebootsBody, err error) {
	if b.Hosts, err = v.ListHosts(r.Context()); err != nil {
		return b, err
	}
	if form := r.URL.Query(); form.Has("disks") {
		req, err := rebootRequestOf(form, v)
		if err == nil {
			b.Plan, err = v.PlanReboots(r.Context(), req, true)
		}
		if err == nil {
			b.Request = &req
			return b, nil
		}
		b.Problem = problemOf(err)
	}
	b.Plan, err = v.Reboots(r.Context())
	return b, err
}

// rebootRequestOf reads a form whose times are in the visitor's zone.
func rebootRequestOf(form url.Values, v *visit) (req api.RebootRequest, err error) {
	req = api.RebootRequest{Hosts: form["host"], Disks: api.RebootDisks(form.Get("disks"))}
	if hours := form.Get("hours"); hours != "" {
		req.Hours, req.Zone = api.DailyHours(hours), v.Zone.String()
	}
	if req.Deadline, err = formMoment(form, "deadline", v.Zone); err != nil {
		return req, err
	}
	req.Start, err = formMoment(form, "start", v.Zone)
	return req, err
}

// formMoment returns the time of a field with its offset, or "".
func formMoment(form url.Values, field string, zone *time.Location) (string, error) {
	text := form.Get(field)
	if text == "" {
		return "", nil
	}
	at, err := api.ParseTimeIn(text, zone)
	if err != nil {
		return "", api.Invalid("", []api.FieldError{{Field: field, Value: text, Want: "a date and a time of day"}})
	}
	return at.Format(time.RFC3339), nil
}
