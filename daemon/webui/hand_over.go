package webui

import (
	"context"
	"net/http"
	"net/url"
	"slices"

	"golang.org/x/sync/errgroup"

	"vcn/api"
)

const (
	// receiversTriedMax bounds the dry runs of one page. It proposes further receivers without a trial.
	receiversTriedMax    = 50
	receiversTriedAtOnce = 4
)

// handOverBody is the page that hands over a cluster, a run, a course or a volume.
type handOverBody struct {
	ownerSection
	Receivers []choice
	Excluded  []excludedReceivers

	handOver func(context.Context, api.HandOver) error
}

// excludedReceivers are those to whom a hand-over would be refused for one reason.
type excludedReceivers struct {
	Names   []string
	Refusal *api.Problem
}

func (s *Server) handOverRoutes(mux *http.ServeMux) {
	serve := func(section, pattern string, find func(*http.Request, *visit) (handOverBody, error)) {
		p := formPage[handOverBody]{s, mux, "hand-over", section, func(b handOverBody) string { return "Hand over " + b.Ref },
			func(r *http.Request, v *visit) (handOverBody, error) {
				b, err := find(r, v)
				if err == nil {
					err = b.loadReceivers(r.Context(), v)
				}
				return b, err
			}}
		p.serve(pattern)
		p.form(pattern, func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
			b, err := find(r, v)
			if err == nil {
				err = b.handOver(r.Context(), handOverTo(typedIn(r, "to")))
			}
			if b.Volume == nil {
				return b.Path + "?" + handedOverParam, err
			}
			return b.Path, err
		})
	}
	serve("clusters", "/courses/{id}/hand-over", courseToHandOver)
	serve("volumes", "/volumes/{id}/hand-over", volumeToHandOver)
}

func courseToHandOver(r *http.Request, v *visit) (handOverBody, error) {
	c, err := v.Course(r.Context(), r.PathValue("id"))
	b := handOverBody{ownerSection: ownerSection{owned: ownedCluster(c.Current), Path: courseCard{Course: c}.Page(), Ref: c.Name}}
	b.handOver = func(ctx context.Context, to api.HandOver) error {
		_, err := v.HandOverCourse(ctx, c.ID, "", to)
		return err
	}
	return b, err
}

func volumeToHandOver(r *http.Request, v *visit) (handOverBody, error) {
	d, err := v.Volume(r.Context(), r.PathValue("id"), "")
	b := handOverBody{ownerSection: ownerSection{owned: ownedVolume(d), Volume: &d, Path: "/volumes/" + url.PathEscape(d.ID), Ref: d.Name}}
	b.handOver = func(ctx context.Context, to api.HandOver) error {
		_, err := v.HandOverVolume(ctx, d.ID, "", to)
		return err
	}
	return b, err
}

// loadReceivers has the leader try the hand-over to each member, because it also depends on the receiver's budgets
// and on the volumes that the receiver may mount.
func (b *handOverBody) loadReceivers(ctx context.Context, v *visit) error {
	if !b.mayHandOver {
		return b.refusal(v)
	}
	members, err := v.Members(ctx, b.Project)
	if err != nil {
		return err
	}
	all := slices.DeleteFunc(possibleOwners(members), func(c choice) bool { return c.Value == b.OwnerID })
	if !b.OfProject() {
		all = append(all, projectAsOwner)
	}
	refusals := make([]*api.Problem, len(all))
	var trials errgroup.Group
	trials.SetLimit(receiversTriedAtOnce)
	for i, to := range all[:min(len(all), receiversTriedMax)] {
		trials.Go(func() error {
			refusals[i] = refusalOf(ctx, func(ctx context.Context) error { return b.handOver(ctx, handOverTo(to.Value)) })
			return nil
		})
	}
	err = trials.Wait()
	for i, to := range all {
		if refusals[i] == nil {
			b.Receivers = append(b.Receivers, to)
		} else {
			b.exclude(to, refusals[i])
		}
	}
	return err
}

func (b *handOverBody) exclude(to choice, refusal *api.Problem) {
	i := slices.IndexFunc(b.Excluded, func(e excludedReceivers) bool { return e.Refusal.Detail == refusal.Detail })
	if i < 0 {
		i, b.Excluded = len(b.Excluded), append(b.Excluded, excludedReceivers{Refusal: refusal})
	}
	b.Excluded[i].Names = append(b.Excluded[i].Names, to.Text)
}

// projectAsOwner is the choice that hands something over to its project.
var projectAsOwner = choice{api.OwnerProject, "The project (its managers and tokens)"}

// handOverTo returns the request for the value of a choice.
func handOverTo(receiver string) api.HandOver {
	if receiver == api.OwnerProject {
		return api.HandOver{ToProject: true}
	}
	return api.HandOver{To: receiver}
}
