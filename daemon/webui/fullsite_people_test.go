package webui_test

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/internal/caller"
)

// siteProject is a project of the full site. All of them, and all their people, are made up.
type siteProject struct {
	name, description string
	size              int     // its people
	cores             int     // its quota
	headroom          float64 // its budget, as a multiple of what it needs in its busiest month
	work              []workload
	titles            []string

	people []*sitePerson // the first one manages it
}

func fullSiteProjects() []*siteProject {
	return []*siteProject{
		{name: "genomics", description: "Plant genomics, Okafor lab", size: 24, cores: 2048, headroom: 1.5, work: []workload{notebookWork, smallWork, mediumWork},
			titles: []string{"Genome assembly", "Metagenomes of soil", "Variant calling", "Barley pangenome", "Methylation maps", "Gene networks"}},
		{name: "climate", description: "Regional climate modelling", size: 22, cores: 3072, headroom: 1.1, work: []workload{notebookWork, mediumWork, largeWork},
			titles: []string{"Ocean spin-up", "Alpine downscaling", "Monsoon ensemble", "Sea ice hindcast", "Heat waves in cities"}},
		{name: "astro", description: "Cosmology and radio astronomy", size: 18, cores: 2560, headroom: 1.3, work: []workload{notebookWork, mediumWork, largeWork},
			titles: []string{"Weak lensing", "Pulsar search", "Galaxy mergers", "Dark matter halos", "Sky survey mosaics"}},
		{name: "materials", description: "Alloys and batteries from first principles", size: 20, cores: 2048, headroom: 1.6, work: []workload{smallWork, mediumWork, largeWork},
			titles: []string{"Alloy phases", "Solid electrolytes", "Grain boundaries", "Phonon spectra", "Perovskite defects"}},
		{name: "chemistry", description: "Theoretical chemistry", size: 16, cores: 1536, headroom: 2, work: []workload{notebookWork, smallWork, mediumWork},
			titles: []string{"Protein folding", "Catalyst screening", "Reaction paths", "Solvent models", "Ligand docking"}},
		{name: "neuro", description: "Brain imaging centre", size: 18, cores: 1024, headroom: 2.5, work: []workload{notebookWork, smallWork, gpuWork},
			titles: []string{"fMRI pipeline", "Spike sorting", "Cortex segmentation", "Sleep study", "Connectome"}},
		{name: "linguistics", description: "Speech and language technology", size: 12, cores: 512, headroom: 3, work: []workload{notebookWork, gpuWork},
			titles: []string{"Speech alignment", "Dialect corpus", "Word embeddings", "Sign language video"}},
		{name: "render-farm", description: "Animation studio of the film school", size: 10, cores: 2048, headroom: 1.03, work: []workload{renderWork},
			titles: []string{"Harbour scene", "Final frames", "Crowd shots", "Fur and cloth", "Lighting tests"}},
		{name: "numerics", description: "Courses of the mathematics department", size: 36, cores: 512, headroom: 2, work: []workload{notebookWork},
			titles: []string{"Homework", "Term project", "Thesis"}},
		{name: "data-science", description: "Master's programme in data science", size: 24, cores: 512, headroom: 2, work: []workload{notebookWork},
			titles: []string{"Capstone project", "Exercises", "Thesis"}},
	}
}

// The numbers of these names have no common divisor, so that 200 people get different pairs.
var (
	givenNames = strings.Fields(`Amara Jonas Mei Luca Priya Omar Sofia Henrik Yuki Carlos Nadia Felix Leila Mateo Hanna Kwame Elena Arjun
		Clara Tariq Ingrid Diego Aiko Pavel Zara Noah Lucia Emeka Freya Ravi Marta`)
	familyNames = strings.Fields(`Adeyemi Berger Chen Dubois Eriksen Ferreira Gupta Haddad Ivanova Jansen Kowalski Larsen Moreau Nakamura Oliveira
		Petrov Quispe Rossi Schneider Tanaka Usman Vargas Weber Xu Yilmaz Zielinski Novak Mensah Silva`)
)

// The places of the visitors among the people of the first project. Chance books nothing for the last two.
const (
	managerAt = iota
	researcherAt
	newcomerAt
)

var visitorNames = []string{managerAt: "Ines Okafor", researcherAt: "Bea Kraus", newcomerAt: "Tom Lindqvist"}

type sitePerson struct {
	name, account, project string
	role                   api.ProjectRole
}

func (p *sitePerson) subject() string { return strings.ReplaceAll(p.account, "-", ".") }
func (p *sitePerson) home() string    { return "home-" + p.account }

func (b *siteBuilder) logIn(p *sitePerson) (token string) {
	token, err := b.Control.People().LogIn(b.t.Context(), fsm.Claims{Issuer: controltest.Issuer, Subject: p.subject(), Name: p.name,
		Mail: p.subject() + "@example.org", MailVerified: true}, 12*time.Hour)
	b.must(err)
	return token
}

// acting logs a person in, for the requests that follow.
func (b *siteBuilder) acting(p *sitePerson) actor {
	token, err := api.ParseToken(b.logIn(p))
	b.must(err)
	role := caller.Member
	if p.role == api.RoleManager {
		role = caller.Manager
	}
	return b.actorOf(caller.Caller{Token: token.ID, Person: fsm.PersonID(controltest.Issuer, p.subject()), Name: fmt.Sprintf("%s (%s)", p.name, p.subject()),
		Project: p.project, Action: caller.Book, Grants: []caller.Grant{{Role: caller.Person}, {Role: role, Project: p.project}}})
}

func (b *siteBuilder) project(name string) *siteProject {
	return b.projects[slices.IndexFunc(b.projects, func(p *siteProject) bool { return p.name == name })]
}

// visitorAt returns the manager, the researcher or the newcomer.
func (b *siteBuilder) visitorAt(place int) *sitePerson { return b.projects[0].people[place] }

func (b *siteBuilder) addProjects() {
	b.projects = fullSiteProjects()
	op, n := b.operator(), 0
	for _, p := range b.projects {
		b.must(b.Control.ApplyProject(op.ctx, op.Caller, api.ProjectSpec{Name: p.name, Description: p.description, Quota: &api.Quota{Cores: &p.cores}}, true))
		for i := range p.size {
			name := givenNames[n%len(givenNames)] + " " + familyNames[n*7%len(familyNames)]
			if n < len(visitorNames) {
				name = visitorNames[n]
			}
			person := &sitePerson{name: name, account: slug(name), project: p.name, role: api.RoleMember}
			switch i {
			case managerAt:
				person.role = api.RoleManager
			case p.size - 1:
				person.role = api.RoleViewer
			}
			p.people = append(p.people, person)
			if n != newcomerAt {
				b.addMember(person)
			}
			n++
		}
		manager := b.acting(p.people[managerAt])
		data, err := b.Control.CreateVolume(manager.ctx, manager.Caller, api.VolumeRequest{Name: p.name + "-data", Size: api.Quantity(p.cores) * 2 * api.GiB})
		b.must(err)
		b.must(b.Control.ShareVolume(manager.ctx, manager.Caller, data.ID, true))
	}
}

func (b *siteBuilder) addMember(p *sitePerson) {
	as, op := b.acting(p), b.operator()
	_, err := b.Control.People().SetMember(op.ctx, op.Caller, p.project, api.MemberRequest{Who: p.subject(), Role: p.role})
	b.must(err)
	if p.works() {
		b.must(b.Control.People().SetProfile(as.ctx, as.Caller, api.Profile{Account: p.account, Keys: []string{api.KeyWithoutComment(controltest.Key)}}))
	}
}

// works reports whether a person is one of those who have a key, a home, and maybe clusters.
func (p *sitePerson) works() bool {
	return p.role != api.RoleViewer && p.name != visitorNames[newcomerAt]
}

func (b *siteBuilder) makeHomes() {
	for _, project := range b.projects {
		for _, p := range project.people {
			if !p.works() {
				continue
			}
			as, size := b.acting(p), oneOf[api.Quantity](b.rng, 10, 10, 20, 50, 100, 250)*api.GiB
			home, err := b.Control.CreateVolume(as.ctx, as.Caller, api.VolumeRequest{Name: p.home(), Home: true, Size: size})
			b.must(err)
			if p == b.visitorAt(researcherAt) {
				b.Volume = home.ID
			}
		}
	}
}

// fitBudgets gives each project a monthly budget that suits what it has booked.
func (b *siteBuilder) fitBudgets() {
	op := b.operator()
	for _, p := range b.projects {
		set := func(hours int64) {
			b.must(b.Control.ApplyProject(op.ctx, op.Caller, api.ProjectSpec{Name: p.name, Description: p.description, Budgets: []api.Budget{{Hours: hours, Per: api.PerMonth}}}, false))
		}
		set(int64(p.cores) * 31 * 24) // only a budget has balances
		detail, err := b.api.Project(b.t.Context(), p.name)
		b.must(err)
		most := 0.0
		for _, month := range detail.AllBalances() {
			most = max(most, month.Used+month.Booked)
		}
		const step = 5000
		set((int64(most*p.headroom)/step + 1) * step)
	}
}

func (b *siteBuilder) logInVisitors() {
	b.addMember(b.visitorAt(newcomerAt))
	b.Manager, b.Researcher, b.Newcomer = b.logIn(b.visitorAt(managerAt)), b.logIn(b.visitorAt(researcherAt)), b.logIn(b.visitorAt(newcomerAt))
}

func slug(text string) string { return strings.ReplaceAll(strings.ToLower(text), " ", "-") }
