package webui

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
)

// policyField is a field of the form that sets the site's policy.
type policyField struct {
	formInput // with the present value
	read      func(*formReader)
}

// Input returns the field with what a refused form had in it, or else with its present value.
func (f policyField) Input(refused url.Values) formInput {
	return reserveForm{refused}.show(f.formInput)
}

type policySection struct {
	Title  string
	Fields []policyField
}

type policyBody []policySection

func lengthPolicy(name, label, hint string, at *string, usual ...string) policyField {
	read := func(r *formReader) { *at = cmp.Or(api.NormalLength(r.text(name)), "0s") }
	return policyField{textInput(name, label, hint, *at).proposing(usual...), read}
}

func numberPolicy(name, label string, at *int) policyField {
	return policyField{textInput(name, label, "", strconv.Itoa(*at)).ofType("number"), func(r *formReader) { *at = r.number(name) }}
}

func sizePolicy(name, label string, at *api.Quantity) policyField {
	return policyField{textInput(name, label, "such as 2 TiB; 0: no limit", at.String()), func(r *formReader) { *at = r.size(name) }}
}

func choicePolicy(name, label string, at *string, all ...choice) policyField {
	return policyField{textInput(name, label, "", *at).choosing(all...), func(r *formReader) { *at = r.text(name) }}
}

func schedulePolicy(name, everyLabel, keepLabel string, at *api.Schedule) []policyField {
	every := textInput(name, everyLabel, "unless its owner decides", at.Every).proposing(usualPeriods...)
	keep := textInput(name+"Keep", keepLabel, "", strconv.Itoa(cmp.Or(at.Keep, api.ScheduleKeepDefault))).ofType("number")
	return []policyField{
		{every, func(r *formReader) { at.Every = cmp.Or(api.NormalLength(r.text(every.Name)), api.ScheduleNever) }},
		{keep, func(r *formReader) { at.Keep = r.number(keep.Name) }},
	}
}

// policyFields returns fields that show p, and write to it.
func policyFields(p *api.Policy) policyBody {
	readLimits := func(r *formReader) {
		var err error
		if p.Limits, err = api.ParseNodeLimits(cmp.Or(r.text("limits"), "none")); err != nil {
			r.bad("limits", r.text("limits"), err)
		}
	}
	return policyBody{{"Clusters", []policyField{
		choicePolicy("os", "System of new clusters", &p.OS, choice{"debian-13", "Debian 13"}, choice{"debian-12", "Debian 12"}),
		lengthPolicy("idleAfter", "Warn idle clusters after", "they are parked later; 0s: never", &p.IdleAfter, "1h", "4h", "1d", "0s"),
		lengthPolicy("freshImages", "Rebuild images after", "0s: never", &p.FreshImages, "7d", "30d", "0s"),
		lengthPolicy("patchWithin", "Update running nodes within", "0s: only when their owners renew them", &p.PatchWithin, "7d", "14d", "0s"),
		{textInput("limits", "Rates of new nodes", "An empty field is no limit.", p.Limits.String()).ofType("rates"), readLimits},
	}}, {"Data", slices.Concat(
		schedulePolicy("snapshots", "A snapshot of data every", "Snapshots that stay", &p.Snapshots),
		schedulePolicy("backups", "A backup of data every", "Backups that stay", &p.Backups),
		[]policyField{
			lengthPolicy("scheduleAfter", "Both for data that lives longer than", "up to 1y", &p.ScheduleAfter, "0s", "3d", "30d"),
			lengthPolicy("keepDeleted", "Keep deleted data for", "up to 90d", &p.KeepDeleted, "3d", "7d", "30d"),
		},
	)}, {"Autoscaling", []policyField{
		lengthPolicy("extraFor", "Book extra workers ahead for", "the longest time limit of a job on them; 0s: no bound", &p.ExtraFor, "1d", "2d", "0s"),
		{textInput("keepFree", "Extra workers leave free", "of the site's cores and memory", p.KeepFree).proposing("0%", "10%", "25%"),
			func(r *formReader) { p.KeepFree = cmp.Or(r.text("keepFree"), "0%") }},
	}}, {"Limits of each project", []policyField{
		lengthPolicy("parkMax", "Longest parking", "up to 1y", &p.ParkMax, "30d", "90d", "1y"),
		sizePolicy("parkBytes", "Parked disks", &p.ParkBytes),
		sizePolicy("dataBytes", "Data volumes", &p.DataBytes),
		numberPolicy("seriesMax", "Dates of a series", &p.SeriesMax),
		numberPolicy("waitMax", "Clusters on the waitlist", &p.WaitMax),
		{textInput("recordsMax", "Records in the control state", "1 MiB to 4 GiB", p.RecordsMax.String()), func(r *formReader) { p.RecordsMax = r.size("recordsMax") }},
		numberPolicy("holdsMax", "Holds of offers", &p.HoldsMax),
		lengthPolicy("holdMax", "Longest hold of offers", "up to 1h", &p.HoldMax, "10m", "1h"),
	}}, {"Access", []policyField{
		lengthPolicy("lapseAfter", "Let roles lapse after", "without a login, 30d to 2y; 0s: never", &p.LapseAfter, "180d", "1y", "0s"),
		choicePolicy("lapseOf", "Whose roles lapse", &p.LapseOf, choice{api.LapseOfProvider, "people of an identity provider"}, choice{api.LapseOfAll, "invited people too"}),
		choicePolicy("newPeers", "New hosts as Raft peers", &p.NewPeers, choice{"allowed", "allowed"}, choice{"barred", "barred"}),
	}}}
}

func (b policyBody) fields() (all []policyField) {
	for _, section := range b {
		all = append(all, section.Fields...)
	}
	return all
}

// Shown returns what the form is filled with.
func (b policyBody) Shown() url.Values {
	values := url.Values{}
	for _, field := range b.fields() {
		values.Set(field.Name, field.Value)
	}
	return values
}

// withLabels names the wrong fields of a refusal as the form does. Several settings have the same path as a field of
// a cluster, so package wording cannot know their labels.
func (b policyBody) withLabels(err error) error {
	p, ok := errors.AsType[*api.Problem](err)
	if !ok {
		return err
	}
	labels := map[string]string{}
	for _, field := range b.fields() {
		labels[field.Name] = field.Label
	}
	for i, e := range p.Errors {
		setting, detail, _ := strings.Cut(e.Field, ".") // the form has snapshots.keep as snapshotsKeep
		p.Errors[i].Field = cmp.Or(labels[setting+wording.Capital(detail)], labels[setting], e.Field)
	}
	return err
}

func (s *Server) policyRoutes(mux *http.ServeMux) {
	p := formPage[policyBody]{s, mux, "policy", "policy", titled[policyBody]("Policy"), func(r *http.Request, v *visit) (policyBody, error) {
		policy, err := v.Policy(r.Context())
		return policyFields(&policy), err
	}}
	p.serve("/policy")
	p.form("/policy", setPolicy)
}

func setPolicy(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
	return "/policy?saved=yes", client.Update(r.Context(), func(ctx context.Context) error {
		policy, err := v.Policy(ctx)
		body := policyFields(&policy)
		if err := cmp.Or(err, r.ParseForm()); err != nil {
			return err
		}
		form := &formReader{reserveForm: reserveForm{r.PostForm}}
		form.joinRates("limits")
		if err := keepUntouched(r.PostForm, body.Shown()); err != nil {
			return err
		}
		for _, field := range body.fields() {
			if r.PostForm.Has(field.Name) && form.text(field.Name) != field.Value {
				field.read(form)
			}
		}
		if len(form.errs) > 0 {
			return body.withLabels(api.Invalid("", form.errs))
		}
		_, err = v.SetPolicyAndLimits(ctx, policy)
		return body.withLabels(err)
	})
}
