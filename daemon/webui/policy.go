package webui

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"strconv"

	"vcn/api"
	"vcn/api/client"
)

// policyField is a field of the form that sets the site's policy.
type policyField struct {
	Name, Label, Hint, Value string
	read                     func(*formReader)
}

type policyBody []policyField

// policyFields returns fields that show p, and write to it.
func policyFields(p *api.Policy) policyBody {
	length := func(name, label, hint string, at *string) policyField {
		return policyField{name, label, hint, *at, func(r *formReader) { *at = cmp.Or(api.NormalLength(r.text(name)), "0s") }}
	}
	number := func(name, label string, at *int) policyField {
		return policyField{name, label, "", strconv.Itoa(*at), func(r *formReader) { *at = r.number(name) }}
	}
	size := func(name, label string, at *api.Quantity) policyField {
		return policyField{name, label, "0: no limit", at.String(), func(r *formReader) { *at = r.size(name) }}
	}
	every := func(name, label string, at *api.Schedule) policyField {
		read := func(r *formReader) { at.Every = cmp.Or(api.NormalLength(r.text(name)), api.ScheduleNever) }
		return policyField{name, label, "unless its owner decides; such as 1d, or never", at.Every, read}
	}
	keep := func(name, label string, at *api.Schedule) policyField {
		return policyField{name, label, "", strconv.Itoa(cmp.Or(at.Keep, api.ScheduleKeepDefault)), func(r *formReader) { at.Keep = r.number(name) }}
	}
	readLimits := func(r *formReader) {
		var err error
		if p.Limits, err = parseRates(cmp.Or(r.text("limits"), "none")); err != nil {
			r.bad("limits", r.text("limits"), err)
		}
	}
	return policyBody{
		length("idleAfter", "Warn idle clusters after", "they are parked later; 0s: never", &p.IdleAfter),
		length("keepDeleted", "Keep deleted data for", "up to 90d", &p.KeepDeleted),
		every("snapshots", "A snapshot of data every", &p.Snapshots),
		keep("snapshotsKeep", "Snapshots that stay", &p.Snapshots),
		every("backups", "A backup of data every", &p.Backups),
		keep("backupsKeep", "Backups that stay", &p.Backups),
		length("scheduleAfter", "Both for data that lives longer than", "up to 1y", &p.ScheduleAfter),
		length("lapseAfter", "Let roles lapse after", "without a login, 30d to 2y; 0s: never", &p.LapseAfter),
		length("freshImages", "Build images anew after", "0s: never", &p.FreshImages),
		length("patchWithin", "Update running nodes within", "such as 14d; 0s: only when their owners renew them", &p.PatchWithin),
		length("extraFor", "Book extra workers ahead for", "the longest time limit of a job on them; 0s: no bound", &p.ExtraFor),
		{"keepFree", "Extra workers leave free", "of the site's cores and memory, such as 10%", p.KeepFree, func(r *formReader) { p.KeepFree = cmp.Or(r.text("keepFree"), "0%") }},
		length("parkMax", "Longest parking", "up to 1y", &p.ParkMax),
		length("holdMax", "Longest hold of offers", "up to 1h", &p.HoldMax),
		number("holdsMax", "Holds of a project", &p.HoldsMax),
		number("waitMax", "Waiting clusters of a project", &p.WaitMax),
		number("seriesMax", "Dates of a series", &p.SeriesMax),
		size("parkBytes", "Parked disks of a project", &p.ParkBytes),
		size("dataBytes", "Data volumes of a project", &p.DataBytes),
		{"os", "System of new clusters", "debian-13 or debian-12", p.OS, func(r *formReader) { p.OS = r.text("os") }},
		{"newPeers", "New hosts as Raft peers", "allowed or barred", p.NewPeers, func(r *formReader) { p.NewPeers = r.text("newPeers") }},
		{"limits", "Rates of new nodes", "such as iops=500,netRate=50MiB", p.Limits.String(), readLimits},
	}
}

// Shown returns what the form is filled with.
func (b policyBody) Shown() url.Values {
	values := url.Values{}
	for _, field := range b {
		values.Set(field.Name, field.Value)
	}
	return values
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
		fields := policyFields(&policy)
		if err := cmp.Or(err, r.ParseForm()); err != nil {
			return err
		}
		if err := keepUntouched(r.PostForm, fields.Shown()); err != nil {
			return err
		}
		form := &formReader{reserveForm: reserveForm{r.PostForm}}
		for _, field := range fields {
			if r.PostForm.Has(field.Name) && form.text(field.Name) != field.Value {
				field.read(form)
			}
		}
		if len(form.errs) > 0 {
			return api.Invalid("", form.errs)
		}
		_, err = v.SetPolicyAndLimits(ctx, policy)
		return err
	})
}
