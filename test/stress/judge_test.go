package stress

import (
	"slices"
	"testing"
	"time"

	"vcn/api"
)

var (
	smallSite = Limits{Hosts: 2, HostCores: 4, Networks: 3, ProjectCores: 5, ProjectClusters: 2, ProjectStorage: 2 << 30}
	noon      = time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)
)

// at returns an attempt that is sent at this second, and answered half a second later.
func at(second, status int) Attempt {
	sent := time.Duration(second) * time.Second
	return Attempt{Host: "host1", Sent: sent, Answered: sent + time.Second/2, Status: status, ID: "id"}
}

func change(kind Kind, object, part string, attempts ...Attempt) *Change {
	return &Change{Kind: kind, Project: "p", Object: object, Part: part, Attempts: attempts}
}

// cluster returns a cluster of two cores as it is booked, after some edits.
func cluster(name string, edits ...func(*api.Reservation)) api.Reservation {
	r := api.Reservation{ID: "id", Name: name, Project: "p", State: api.StateActive, Start: noon, End: noon.Add(slotLength), Spec: api.Spec{
		Frontend: api.NodeShape{CPUs: 1}, Users: []api.User{{Name: firstAccount}},
		Workers: []api.WorkerGroup{{Name: firstGroup, Count: 1, NodeShape: api.NodeShape{CPUs: 1}}},
	}}
	for _, edit := range edits {
		edit(&r)
	}
	return r
}

func extended(account string, times time.Duration) func(*api.Reservation) {
	return func(r *api.Reservation) {
		r.Spec.Users = append(r.Spec.Users, api.User{Name: account})
		r.End = r.End.Add(times * extension)
	}
}

func grown(r *api.Reservation) { r.Spec.Workers = append(r.Spec.Workers, api.WorkerGroup{Name: "g"}) }

func ended(r *api.Reservation) { r.State, r.End = api.StateEnded, r.Start }

func volume(name, state string) api.Volume {
	return api.Volume{ID: "id", Name: name, Project: "p", State: state, Size: 1 << 30}
}

// clustersAt5 returns a listing that is asked for at second 5.
func clustersAt5(clusters ...api.Reservation) Listing {
	return Listing{Attempt: at(5, 200), Clusters: clusters}
}

func volumesAt5(volumes ...api.Volume) Listing {
	return Listing{Attempt: at(5, 200), OfVolumes: true, Volumes: volumes}
}

func stale(l Listing) Listing {
	l.Stale = true
	return l
}

// wantRule fails unless the history breaks this rule alone. The empty rule wants no violation.
func wantRule(t *testing.T, h History, want Rule) {
	t.Helper()
	found := Judge(h, smallSite)
	if want != "" && len(found) == 0 || slices.ContainsFunc(found, func(v Violation) bool { return v.Rule != want }) {
		t.Errorf("got the violations %q, want %q", found, want)
	}
}

func TestJudgeComparesListingsWithAnswers(t *testing.T) {
	booked, created := change(Book, "a", "", at(1, 201)), change(CreateVolume, "v", "", at(1, 201))
	book := func(attempts ...Attempt) []*Change { return []*Change{change(Book, "a", "", attempts...)} }
	then := func(kind Kind, part string, attempts ...Attempt) []*Change {
		return []*Change{booked, change(kind, "a", part, attempts...)}
	}
	deleted := []*Change{created, change(DeleteVolume, "v", "", at(2, 202))}
	otherID := at(2, 201)
	otherID.ID = "other"
	withA, empty := clustersAt5(cluster("a")), clustersAt5()
	for name, c := range map[string]struct {
		changes []*Change
		listing Listing
		want    Rule
	}{
		"acknowledged and listed":         {book(at(1, 201)), withA, ""},
		"acknowledged and lost":           {book(at(1, 201)), empty, Missing},
		"absent from a stale listing":     {book(at(1, 201)), stale(empty), ""},
		"absent from another project":     {book(at(1, 201)), Listing{Attempt: at(5, 200), Project: "q"}, ""},
		"absent from its own project":     {book(at(1, 201)), Listing{Attempt: at(5, 200), Project: "p"}, Missing},
		"concurrent and absent":           {book(at(5, 201)), empty, ""},
		"concurrent and listed":           {book(at(5, 201)), withA, ""},
		"listed before it was sent":       {book(at(6, 201)), withA, Unexpected},
		"rejected and absent":             {book(at(1, 409)), empty, ""},
		"rejected and listed":             {book(at(1, 409)), withA, Unexpected},
		"rejected and in a stale listing": {book(at(1, 409)), stale(withA), Unexpected},
		"rejected and listed as ended":    {append(book(at(1, 409)), change(Release, "a", "", at(2, 202))), clustersAt5(cluster("a", ended)), Unexpected},
		"503 and listed":                  {book(at(1, 503)), withA, Unexpected},
		"503, listed, and then repeated":  {book(at(1, 503), at(6, 201)), withA, Unexpected},
		"not sent and listed":             {book(at(1, NotSent)), withA, Unexpected},
		"504 and listed":                  {book(at(1, 504)), withA, ""},
		"504 and absent":                  {book(at(1, 504)), empty, ""},
		"no answer, rejected, and listed": {book(at(1, NoAnswer), at(2, 409)), withA, ""},
		"never asked for":                 {nil, withA, Unexpected},
		"listed twice":                    {book(at(1, 201)), clustersAt5(cluster("a"), cluster("a")), NotOnce},
		"listed with another id":          {book(otherID), withA, NotOnce},
		"repeated with the same answer":   {book(at(1, 201), at(2, 503), at(3, 201)), withA, ""},
		"repeated with another id":        {book(at(1, 201), otherID), withA, NotOnce},
		"repeated and rejected":           {book(at(1, 201), at(2, 409)), withA, RepeatRejected},
		"released and absent":             {then(Release, "", at(2, 202)), empty, ""},
		"released and ended":              {then(Release, "", at(2, 202)), clustersAt5(cluster("a", ended)), ""},
		"released and running":            {then(Release, "", at(2, 202)), withA, Missing},
		"perhaps released, and absent":    {then(Release, "", at(2, NoAnswer)), empty, ""},
		"release refused, and absent":     {then(Release, "", at(2, 503)), empty, Missing},
		"ended by itself":                 {book(at(1, 201)), clustersAt5(cluster("a", ended)), Unexpected},
		"extended once":                   {then(Extend, "x", at(2, 504), at(3, 200)), clustersAt5(cluster("a", extended("x", 1))), ""},
		"extended twice":                  {then(Extend, "x", at(2, 504), at(3, 200)), clustersAt5(cluster("a", extended("x", 2))), NotOnce},
		"half of a change":                {then(Extend, "x", at(2, 200)), clustersAt5(cluster("a", extended("x", 0))), NotOnce},
		"extension lost":                  {then(Extend, "x", at(2, 200)), withA, Missing},
		"extension rejected and listed":   {then(Extend, "x", at(2, 409)), clustersAt5(cluster("a", extended("x", 1))), Unexpected},
		"grown":                           {then(Grow, "g", at(2, 200)), clustersAt5(cluster("a", grown)), ""},
		"growth lost":                     {then(Grow, "g", at(2, 200)), withA, Missing},
		"growth rejected and listed":      {then(Grow, "g", at(2, 409)), clustersAt5(cluster("a", grown)), Unexpected},
		"volume listed":                   {[]*Change{booked, created}, volumesAt5(volume("v", "free")), ""},
		"volume lost":                     {[]*Change{created}, volumesAt5(), Missing},
		"volume being deleted":            {deleted, volumesAt5(volume("v", volumeDeleting)), ""},
		"volume deleted and still there":  {deleted, volumesAt5(volume("v", "free")), Missing},
	} {
		t.Run(name, func(t *testing.T) { wantRule(t, History{Changes: c.changes, Listings: []Listing{c.listing}}, c.want) })
	}
}

func TestJudgeChecksLimits(t *testing.T) {
	type edit = func(*api.Reservation)
	of := func(project string) edit { return func(r *api.Reservation) { r.Project = project } }
	cores := func(n int) edit { return func(r *api.Reservation) { r.Spec.Workers[0].Count = n - 1 } }
	later := func(d time.Duration) edit {
		return func(r *api.Reservation) { r.Start, r.End = r.Start.Add(d), r.End.Add(d) }
	}
	node := func(state string, cpus int) edit {
		return func(r *api.Reservation) { r.Nodes = []api.Node{{Host: "host1", State: state, CPUs: cpus}} }
	}
	network := func(vlan int, subnet, address string) edit {
		return func(r *api.Reservation) { r.VLAN, r.Subnet, r.Frontend = vlan, subnet, &api.Frontend{Address: address} }
	}
	first := cluster("a", network(1, "s1", "a1"))
	for name, c := range map[string]struct {
		listing Listing
		want    Rule
	}{
		"all is used":              {clustersAt5(cluster("a", cores(3)), cluster("b"), cluster("c", of("q"), cores(3))), ""},
		"cores of the site":        {clustersAt5(cluster("a", cores(5)), cluster("b", of("q"), cores(4))), OverCapacity},
		"networks of the site":     {clustersAt5(cluster("a"), cluster("b"), cluster("c", of("q")), cluster("d", of("q"))), OverCapacity},
		"cores of a project":       {clustersAt5(cluster("a", cores(4)), cluster("b", later(slotLength/2))), OverQuota},
		"in a stale listing":       {stale(clustersAt5(cluster("a", cores(6)))), OverQuota},
		"clusters of a project":    {clustersAt5(cluster("a", cores(1)), cluster("b", cores(1)), cluster("c", cores(1))), OverQuota},
		"one slot after the other": {clustersAt5(cluster("a", cores(5)), cluster("b", cores(5), later(slotLength))), ""},
		"a full host":              {clustersAt5(cluster("a", node("ready", 2)), cluster("b", node("booting", 2))), ""},
		"cores of a host":          {clustersAt5(cluster("a", node("ready", 3)), cluster("b", node("booting", 2))), OverCapacity},
		"a node that waits":        {clustersAt5(cluster("a", node("ready", 3)), cluster("b", node("waiting", 2))), ""},
		"different networks":       {clustersAt5(first, cluster("b", network(2, "s2", "a2"))), ""},
		"the same VLAN":            {clustersAt5(first, cluster("b", network(1, "s2", "a2"))), Doubled},
		"the same subnet":          {clustersAt5(first, cluster("b", network(2, "s1", "a2"))), Doubled},
		"the same address":         {clustersAt5(first, cluster("b", network(2, "s2", "a1"))), Doubled},
		"storage of a project":     {volumesAt5(volume("a", "free"), volume("b", "free"), volume("c", "creating")), OverQuota},
		"storage that is given up": {volumesAt5(volume("a", "free"), volume("b", "free"), volume("c", volumeDeleting)), ""},
	} {
		t.Run(name, func(t *testing.T) {
			h := History{Listings: []Listing{c.listing}}
			for _, object := range []string{"a", "b", "c", "d"} {
				for _, kind := range []Kind{Book, CreateVolume, DeleteVolume} {
					h.Changes = append(h.Changes, change(kind, object, "", at(1, NoAnswer)))
				}
			}
			wantRule(t, h, c.want)
		})
	}
}

func TestJudgeChecksRevokedTokens(t *testing.T) {
	staleAnswer := at(5, 200)
	staleAnswer.Stale = true
	for name, c := range map[string]struct {
		revocation, use Attempt
		purpose         Purpose
		want            Rule
	}{
		"unauthorized":            {at(1, 204), at(5, 401), ToWrite, ""},
		"no leader":               {at(1, 204), at(5, 503), ToGetSecret, ""},
		"a write":                 {at(1, 204), at(5, 201), ToWrite, RevokedWorks},
		"a write over quota":      {at(1, 204), at(5, 409), ToWrite, RevokedWorks},
		"a read":                  {at(1, 204), at(5, 200), ToRead, RevokedWorks},
		"a stale read":            {at(1, 204), staleAnswer, ToRead, ""},
		"a stale secret":          {at(1, 204), staleAnswer, ToGetSecret, RevokedWorks},
		"during the revocation":   {at(5, 204), at(5, 201), ToWrite, ""},
		"an uncertain revocation": {at(1, 504), at(5, 201), ToWrite, ""},
	} {
		t.Run(name, func(t *testing.T) {
			wantRule(t, History{Changes: []*Change{change(Revoke, "t", "", c.revocation)}, TokenUses: []TokenUse{{c.use, "t", c.purpose}}}, c.want)
		})
	}
}
