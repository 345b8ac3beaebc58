package caller

import "slices"

// Action is what a route does. Its text is in the OpenAPI document, as x-action.
type Action string

// Actions that need no token.
const (
	Public Action = "public" // health, documentation, the metrics of the process
	LogIn  Action = "login"  // learn how people log in, and get a session by the word of the provider, a person or a link
	Relay  Action = "relay"  // have a request passed to the leader, which checks the request's own action
)

// BePerson is all that a login gives by itself: the profile, the own sessions, and joining by a link.
const BePerson Action = "person.self"

// UseOwnAccount lets a caller onto the routes of UseAccount without a role in any project. These
// routes give such a caller only the own accounts.
const UseOwnAccount Action = "account.own"

// Actions in a project.
const (
	Read          Action = "project.read" // reservations, series, offers, volumes, rolls, images, leases, events, calendars
	ReadPeople    Action = "people.read"  // names and addresses in the answers of other actions
	ReadSite      Action = "site.read"    // status, policy, packages, the own token
	ReadMetrics   Action = "metrics.read" // of the project's nodes; for Site, of the cluster of hosts
	ReadFeed      Action = "feed.read"
	CreateFeed    Action = "feed.create"
	Book          Action = "reservation.book" // also hold offers, give them back, and resume
	Change        Action = "reservation.change"
	Release       Action = "reservation.release" // also park, and cancel a series
	Invite        Action = "account.invite"      // list, make and end one-time codes
	ManageLinks   Action = "link.manage"         // read, make, mail and end personal links
	Power         Action = "node.power"
	Reinstall     Action = "node.reinstall"
	ReadConsole   Action = "console.read"
	OpenConsole   Action = "console.open" // type at a node's console, as root
	ReadJobs      Action = "job.read"     // the list of all accounts' jobs, without their output
	UseAccount    Action = "account.use"  // the shell, the files and the web applications of an account; ssh through a host
	CreateVolume  Action = "volume.create"
	ChangeVolume  Action = "volume.change"
	EnlargeHome   Action = "home.enlarge" // any other change on its route also needs ChangeVolume
	DeleteVolume  Action = "volume.delete"
	EraseVolume   Action = "volume.erase" // with its backups, which are the last copy
	MountVolume   Action = "volume.mount" // also copy it, and restore its backups as new volumes
	HandOver      Action = "owner.change"
	NameCoOwners  Action = "owner.name"
	ActAsOwner    Action = "owner.act"   // do with anything in the project what its owner may
	ManageRolls   Action = "roll.manage" // for Site, the rolls for everybody
	BuildImages   Action = "image.build" // for Site, also later editions, and images that stay
	SetAccountKey Action = "account.key"
	ManageMembers Action = "member.manage"
	ManageTokens  Action = "token.manage" // for Site, those of operators and of new hosts
	ReadAudit     Action = "audit.read"   // for Site, also the entries of no project
)

// Actions on the site. Their routes filter nothing, so only roles that hold everywhere may have them.
const (
	ReadHosts      Action = "host.read"   // also pools, installations, findings, and where copies of the state are
	ManageHosts    Action = "host.manage" // cordon, drain, maintain, restart, forget, install, fix findings
	ChangePools    Action = "pool.change"
	SetPolicy      Action = "policy.set"
	ManageProjects Action = "project.manage" // create, change, suspend, remove; the default limits
	ReadPersons    Action = "person.read"    // list everybody, and see all that one person has
	ManagePeople   Action = "person.manage"  // remove people from the site, and admit them again
	SaveSnapshot   Action = "snapshot.save"  // the whole state with all secrets
	Join           Action = "host.join"
)

// Role names a row of the table of rights.
type Role string

// The roles.
const (
	Anybody           Role = "anybody"
	Person            Role = "person"
	Viewer            Role = "viewer"
	Member            Role = "member"
	Manager           Role = "manager"
	MetricsReader     Role = "metrics reader"
	SiteMetricsReader Role = "metrics reader of the site"
	Helpdesk          Role = "helpdesk"
	Operator          Role = "operator"
	FeedReader        Role = "feed reader"
	Invited           Role = "invited"
	LinkHolder        Role = "holder of a link"
	NewHost           Role = "new host"
)

var (
	inProject = []Action{Read, ReadPeople, ReadSite, ReadMetrics, ReadFeed, CreateFeed, Book, Change, Release, Invite, ManageLinks, Power, Reinstall,
		ReadConsole, OpenConsole, ReadJobs, UseAccount, CreateVolume, ChangeVolume, EnlargeHome, DeleteVolume, BuildImages, ManageRolls,
		EraseVolume, MountVolume, HandOver, NameCoOwners}
	managing = []Action{ManageMembers, ManageTokens, ReadAudit, ActAsOwner}
	onSite   = []Action{ReadHosts, ManageHosts, ChangePools, SetPolicy, ManageProjects, ReadPersons, ManagePeople, SaveSnapshot}
	// helping has no action that shows a file or a secret, or that gives a way into a cluster or a login.
	helping = []Action{Read, ReadPeople, ReadSite, ReadMetrics, ReadJobs, ReadHosts, ReadPersons, EnlargeHome}
)

// whileSuspended is what the roles of a suspended project keep: they may look, and give back.
var whileSuspended = []Action{Read, ReadPeople, ReadSite, ReadMetrics, ReadFeed, Release, DeleteVolume, ActAsOwner}

// roles is the table of rights. What it does not list is refused.
var roles = map[Role]struct {
	everywhere bool // the role holds in all projects and for Site; otherwise only in the project of its grant
	actions    []Action
}{
	Anybody:           {true, []Action{Public, LogIn, Relay}},
	Person:            {true, []Action{BePerson, UseOwnAccount}},
	Member:            {false, inProject},
	Viewer:            {false, []Action{Read, ReadSite, ReadMetrics, ReadFeed}},
	Manager:           {false, slices.Concat(inProject, managing)},
	MetricsReader:     {false, []Action{ReadMetrics}},
	SiteMetricsReader: {true, []Action{ReadMetrics}},
	Helpdesk:          {true, helping},
	Operator:          {true, slices.Concat(inProject, managing, onSite)},
	FeedReader:        {false, []Action{ReadFeed}},
	Invited:           {false, []Action{SetAccountKey}},
	LinkHolder:        {true, []Action{UseOwnAccount}},
	NewHost:           {true, []Action{Join}},
}

// Has reports whether the table gives a role an action. It is for texts and for checks of routes:
// requests are decided by Caller.May.
func (r Role) Has(a Action) bool { return slices.Contains(roles[r].actions, a) }
