package webui

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"vcn/api"
	"vcn/api/client"
)

const (
	scarceAhead   = 30 * 24 * time.Hour // how far the page looks for moments in which little is free
	scarceShare   = 0.1                 // of what a class has
	failuresShown = 5
	urgentMax     = 50  // clusters with conditions that the page shows
	hostsShown    = 100 // the others are a click away
)

// hostsBody is the operator's first page.
type hostsBody struct {
	Status   api.Status
	Verdict  string
	Troubles []trouble
	Hosts    []api.Host
	More     int // hosts that are not shown
	Scarce   []scarceMoment
	Projects []api.Project
	Pools    []api.Pool
	Failures []api.Event
	Installs []api.Install // machines that become hosts
}

// trouble is something that an operator should look at.
type trouble struct {
	Text, Link string // Link leads to the cluster that it is about
}

// scarceMoment is when little of a class will be free for new clusters.
type scarceMoment struct {
	Class string
	From  time.Time
	Free  string
}

func hostsData(r *http.Request, v *visit) (any, error) {
	b := &hostsBody{}
	var urgent []api.Reservation
	var ahead api.Overview
	var failed api.EventList
	ask, ctx := errgroup.WithContext(r.Context())
	ask.Go(func() (err error) { b.Status, err = v.Status(ctx); return err })
	ask.Go(func() (err error) { b.Hosts, err = v.ListHosts(ctx); return err })
	ask.Go(func() (err error) {
		b.Installs, err = v.ListInstalls(ctx)
		b.Installs = slices.DeleteFunc(b.Installs, func(i api.Install) bool { return i.State == api.InstallJoined })
		return err
	})
	ask.Go(func() (err error) {
		b.Pools, err = v.ListPools(ctx)
		if p, ok := errors.AsType[*api.Problem](err); ok && p.Status == http.StatusNotFound { // an older vcnd leads
			return nil
		}
		return err
	})
	ask.Go(func() (err error) { b.Projects, err = v.ListProjects(ctx); return err })
	ask.Go(func() (err error) {
		urgent, _, err = v.FindReservations(ctx, client.Find{Limit: urgentMax})
		return err
	})
	ask.Go(func() (err error) {
		ahead, err = v.Overview(ctx, api.OverviewRequest{From: v.Now, Until: v.Now.Add(scarceAhead), Slots: 1})
		return err
	})
	ask.Go(func() (err error) {
		failed, err = v.LastEvents(ctx, "", failuresShown, "reservation.failed")
		return err
	})
	if err := ask.Wait(); err != nil {
		return nil, err
	}
	slices.SortFunc(b.Hosts, func(a, b api.Host) int {
		return cmp.Or(cmp.Compare(len(b.Warnings), len(a.Warnings)), cmp.Compare(b.Status, a.Status), cmp.Compare(a.Name, b.Name))
	})
	b.Troubles = troubles(b.Status, b.Hosts, urgent)
	b.Scarce = scarceMoments(ahead)
	if r.URL.Query().Get("all") != "true" && len(b.Hosts) > hostsShown {
		b.Hosts, b.More = b.Hosts[:hostsShown], len(b.Hosts)-hostsShown
	}
	b.Failures = failed.Items
	slices.Reverse(b.Failures)
	b.Verdict = verdict(b)
	return b, nil
}

// verdict says in one sentence whether all is well.
func verdict(b *hostsBody) string {
	if n := len(b.Troubles); n > 0 {
		return fmt.Sprintf("%s to look at.", plural(n, "thing"))
	}
	running := 0
	for _, p := range b.Projects {
		running += p.Running
	}
	return fmt.Sprintf("All is well: %s alive, %s running.", plural(b.Status.HostsAlive, "host"), plural(running, "cluster"))
}

// troubles lists what is wrong, or soon will be, with its remedy where there is one.
func troubles(status api.Status, hosts []api.Host, urgent []api.Reservation) []trouble {
	var out []trouble
	if status.Leader == "" {
		out = append(out, trouble{Text: "No host leads: nothing can be reserved or changed until more voters answer."})
	}
	if status.Forming {
		out = append(out, trouble{Text: fmt.Sprintf("The cluster of hosts is forming: %d of %d voters have joined.", status.Voters, status.Expect)})
	}
	for _, h := range hosts {
		if h.Status == "dead" {
			out = append(out, trouble{Text: h.Name + " does not answer. Its nodes are off, or cut off."})
		}
	}
	for _, text := range status.Warnings {
		out = append(out, trouble{Text: text})
	}
	for _, r := range urgent {
		for _, c := range r.Conditions {
			out = append(out, trouble{Text: r.Name + ": " + c.Message, Link: "/clusters/" + r.ID})
		}
	}
	return out
}

// scarceMoments finds when the first cores, memory or storage of each class run short.
func scarceMoments(o api.Overview) []scarceMoment {
	var out []scarceMoment
	for _, row := range o.Rows {
		i := slices.IndexFunc(row.Steps, func(s api.OverviewStep) bool { _, mean := row.Share(s); return mean < scarceShare })
		if i < 0 || row.Hosts == 0 {
			continue
		}
		free := row.Steps[i]
		text := fmt.Sprintf("%d of %d cores and %s of %s memory", free.CPUsMean, row.CPUs, api.Quantity(free.MemoryBytesMean).Short(), api.Quantity(row.MemoryBytes).Short())
		if row.CPUs == 0 {
			text = fmt.Sprintf("%s of %s disk space", api.Quantity(free.StorageBytesMean).Short(), api.Quantity(row.StorageBytes).Short())
		}
		out = append(out, scarceMoment{row.Name, free.From, text})
	}
	return out
}
