package api

import "time"

// Class is what a host offers. A host may hold several.
type Class string

const (
	ClassGateway Class = "gateway" // has the public network; carries frontends
	ClassCompute Class = "compute" // carries workers
	ClassStorage Class = "storage" // carries volumes
)

// Role is a node's part in its cluster.
type Role string

const (
	RoleFrontend Role = "frontend"
	RoleWorker   Role = "worker"
)

// State is a reservation's place in its life.
type State string

const (
	StateWaitlisted   State = "waitlisted"
	StateBooked       State = "booked"
	StateProvisioning State = "provisioning"
	StateReady        State = "ready"
	StateActive       State = "active"
	StateEnding       State = "ending"
	StateParked       State = "parked"
	StateEnded        State = "ended"
	StateFailed       State = "failed"
	StateCancelled    State = "cancelled"
)

// Spec is what an owner writes: one virtual cluster for one slot. In this type and those
// in it, doc says what a field means and ends with its default; change says what
// changing the field does while the cluster runs. docs/reference/specification.md is made of both.
type Spec struct {
	Name        string        `json:"name" change:"in place" doc:"1-40 of a-z, 0-9 and '-', starting with a letter, not ending in '-'; unique among the project's live reservations"`
	Title       string        `json:"title,omitempty" change:"in place" doc:"what people call it, such as Numerical Methods, at most 100 characters; default: the name"`
	Project     string        `json:"project,omitempty" change:"never" doc:"who pays; default: the token's project"`
	Slot        Slot          `json:"slot" change:"no" doc:"when the cluster is wanted"`
	Frontend    NodeShape     `json:"frontend" change:"no" doc:"the size of the frontend; default: 1 core, 512MiB of memory and 4GiB of disk for up to 32 workers; 2, 2GiB and 8GiB for 128; 4, 8GiB and 16GiB for 384; 8, 16GiB and 32GiB for more. Where room and quota are to spare, the steps also come after 64, 256 and 1024 cores of workers"`
	Workers     []WorkerGroup `json:"workers" change:"rolling" doc:"groups of workers, at most 100 groups and 1000 workers"`
	MinWorkers  int           `json:"minWorkers,omitempty" change:"never" doc:"the cluster is ready with so many workers that run jobs, or with all if it has no more. The others join when they have booted; default: all"`
	Placement   string        `json:"placement,omitempty" change:"never" doc:"spread: workers go to the emptiest hosts, in different failure domains. pack: they go to few hosts of one failure domain, such as a rack, or of as few as have room. A site's policy can pack all clusters; default spread"`
	Storage     string        `json:"storage,omitempty" change:"never" doc:"class of storage for the disks of all nodes (vcnctl storage list); default: any"`
	HomeStorage string        `json:"homeStorage,omitempty" change:"never" doc:"class of storage for the homes and the frontend's disk; default: that of storage, or else the class that keeps several copies, if there is one"`
	OS          string        `json:"os,omitempty" change:"never" doc:"operating system of the nodes: debian-13 or debian-12; default: the operator's (vcnctl policy show), or the other one if the rolls work only there. In a reservation that is booked, none means debian-12"`
	Rolls       []string      `json:"rolls,omitempty" change:"rolling" doc:"names, or name@version; what they require is added"`
	Packages    []string      `json:"packages,omitempty" change:"rolling" doc:"Debian packages for every node beside those of the rolls, such as gfortran, at most 200; what they need is added"`
	KeepPaths   []string      `json:"keepPaths,omitempty" change:"in place" doc:"files and directories that the frontend takes along to a new disk, such as /var/spool/cron or /etc/sudoers.d, at most 50. Files of rolls in them, and unedited ones of packages, come from the new disk; default: only what its rolls keep"`
	Image       string        `json:"image,omitempty" change:"never" doc:"name of an imported image (vcnctl image import), which all nodes boot instead of a system with rolls and packages; default: none"`
	UserData    string        `json:"userData,omitempty" change:"never" doc:"for cloud-init on each node of an imported image: a cloud-config or a script, at most 16KiB. Only those who may change the reservation see it; default: none"`
	Home        Quantity      `json:"home,omitempty" change:"in place" doc:"size of the disk of the homes, 256MiB-60TiB. Once the disk exists it can only grow; default: as large as the frontend's disk"`
	HomeQuota   Quantity      `json:"homeQuota,omitempty" change:"in place" doc:"how much each account may have in /home, 1MiB-60TiB; default: no limit"`
	Scratch     *Scratch      `json:"scratch,omitempty" change:"rolling" doc:"/scratch on data nodes. It is short for a worker group named scratch of appliance data, which brings the roll scratch; answers show that group; default: none"`
	Volumes     []VolumeMount `json:"volumes,omitempty" change:"in_place" doc:"data volumes of the project that the cluster uses, at most 8. In a file, home: {volume: NAME} is short for {name: NAME, mount: /home}"`
	Expose      []string      `json:"expose,omitempty" change:"in place" doc:"ports of the frontend that are open to the public, such as 443, 8443/tcp or 60000-60010/udp, at most 50; default: only ssh is open"`
	KeepAddress bool          `json:"keepAddress,omitempty" change:"never" doc:"the frontend's public address is known from the booking on, and is held until the last date is over, also while parked; dates must not overlap then; default: a cluster gets its former address again if that is free"`
	Users       []User        `json:"users" change:"in place" doc:"accounts on the cluster, 1-1100. One with neither keys nor link names a member of the project by the account name of their profile"`
	AllMembers  bool          `json:"allMembers,omitempty" change:"in place" doc:"every member and manager of the project has an account, also those who join later; users may be empty then; default: only those in users"`
	Each        []User        `json:"each,omitempty" change:"never" doc:"people who each get such a cluster of their own, NAME-ACCOUNT, with users and their own account on it; at most the policy's seriesMax, which is 100 unless the operator changes it. Whoever has no keys yet sets them with a one-time code; users must not be empty then; default: one cluster for all"`
	AtEnd       *AtEnd        `json:"atEnd,omitempty" change:"in place" doc:"what happens at the end of the slot; default: release, warned 1d, 1h and 10m before"`
	Notify      *Notify       `json:"notify,omitempty" change:"in place" doc:"further receivers of notifications; the owner gets mail without it"`

	HomeSnapshots *Schedule `json:"homeSnapshots,omitempty" change:"in place" doc:"how often a snapshot of the homes is made. The last one is made after the end; default: never"`
	HomeBackups   *Schedule `json:"homeBackups,omitempty" change:"in place" doc:"how often the homes are backed up. The last backup is made after the end; default: never"`

	Reach     []string     `json:"reach,omitempty" change:"in place" doc:"what the cluster may connect to: none, all, or at most 64 IPv4 addresses and networks with optional ports, such as 192.0.2.7:27000 or 192.0.2.0/24:53/udp. It can only narrow the project's rules; default: the project's"`
	ReachFrom []string     `json:"reachFrom,omitempty" change:"in place" doc:"who may connect to the frontend, written as reach, with the frontend's ports. vcnctl and the pages work with none; default: the project's"`
	Shares    []ShareMount `json:"shares,omitempty" change:"never" doc:"directories of the site that each node has read-only, at most 8; default: none"`

	Run *Run `json:"run,omitempty" change:"never" doc:"a command that starts once, when the cluster is active; in a series on each date. When it has ended and the queue is empty, the cluster ends; default: none"`
}

// Slot says when. Start is "asap" or a time; give End or For. With asap the slot counts from when
// the cluster should be ready, and it can be used as soon as it is. Times carry a
// zone, or are local times of Zone: of one that exists twice, when clocks are put
// back, the first is meant; one that does not exist is an error. With Latest the
// slot may start anywhere from Start to Latest, as early as it fits.
type Slot struct {
	Start  string   `json:"start" doc:"asap (provisioned at once; the slot counts from when that should be done), or RFC 3339 (seconds may be left out); without a zone it is a local time of zone"`
	Latest string   `json:"latest,omitempty" doc:"latest start: the slot starts as early as it fits, from start to then; default: start"`
	End    string   `json:"end,omitempty" change:"in place" doc:"as start; instead of for"`
	For    string   `json:"for,omitempty" change:"in place" doc:"length, such as 90m, 8h, 30d, 2w; 1m-5y"`
	Zone   string   `json:"zone,omitempty" doc:"IANA time zone, such as Europe/Berlin: of times without one, and of a series' daylight saving"`
	Repeat string   `json:"repeat,omitempty" doc:"recurrence rule (RFC 5545 RRULE) with COUNT or UNTIL, such as FREQ=WEEKLY;BYDAY=MO,WE;COUNT=20; wants zone"`
	Except []string `json:"except,omitempty" doc:"dates (2030-12-24) or starts left out of a series"`
}

// What happens to volumes at the end of a slot.
const (
	EndRelease = "release"
	EndPark    = "park"
)

// Notify names receivers besides the owner. They are told of a reservation's booking, readiness, trouble and end.
type Notify struct {
	Webhook string `json:"webhook,omitempty" doc:"https URL that gets a POST of each event; the operator says which may be reached"`
	Mail    string `json:"mail,omitempty" doc:"address that gets a mail for each important event, by the operator's mail command"`
}

// User is an account on the cluster.
type User struct {
	Name    string   `json:"name" doc:"1-31 of a-z, 0-9, '_' and '-', starting with a letter; no account of the system"`
	Keys    []string `json:"keys" doc:"ssh public keys, as in authorized_keys, 1-50; default: those in the profile of the member who has this account name"`
	Admin   bool     `json:"admin,omitempty" doc:"may use sudo on the nodes"`
	Link    bool     `json:"link,omitempty" doc:"the person works in a browser, by a personal link, and needs no key"`
	Member  string   `json:"member,omitempty" doc:"id of the member whose account it is; hosts set it. The account has the keys of that person's profile, and ends when the person leaves the project"`
	OwnKeys bool     `json:"ownKeys,omitempty" doc:"with member: the account has the keys given here, and not those of the profile; hosts set it"`
	// Person is zero for an account that was not made from a list.
	Person Identity `json:"person,omitzero" doc:"whose account it is; a list of people (--users) sets it"`
}

// Reservation is the contract as the API shows it.
type Reservation struct {
	ID          string         `json:"id"`
	Name        string         `json:"name"`
	Project     string         `json:"project"`
	Owner       string         `json:"owner" doc:"id of the person who owns it and pays for it. A token's id, or the word project: it belongs to the project's tokens and managers"`
	OwnerName   string         `json:"ownerName,omitempty" doc:"the person's name, or the token's note"`
	Receivers   []string       `json:"receivers,omitempty" doc:"who gets mail about it: the name of the owner or those of the managers, and notify.mail"`
	State       State          `json:"state" enum:"waitlisted,booked,provisioning,ready,active,ending,parked,ended,failed,cancelled"`
	Message     string         `json:"message,omitempty" doc:"why, for people"`
	Conditions  []Condition    `json:"conditions,omitempty"`
	Start       time.Time      `json:"start"`
	End         time.Time      `json:"end"`
	Zone        string         `json:"zone,omitempty" doc:"time zone of the slot, where it was given"`
	Provision   time.Time      `json:"provision" doc:"when provisioning begins: start minus lead time. From then until after the end hosts and identifiers are held"`
	Lead        string         `json:"lead" doc:"lead time: how long provisioning is expected to take"`
	Created     time.Time      `json:"created"`
	ReadyAt     *time.Time     `json:"readyAt,omitempty"`
	Expected    *time.Time     `json:"expected,omitempty" doc:"when it is expected to be usable, until it is; a time that has passed is replaced by a later one"`
	Early       *int64         `json:"earlySeconds,omitempty" doc:"how many seconds before its start it was ready; negative: late"`
	Held        bool           `json:"held" doc:"false: hosts are promised by class and shape, and those shown may change until provisioning begins"`
	Series      string         `json:"series,omitempty" doc:"id of the series it belongs to"`
	Trimmed     bool           `json:"trimmed,omitempty" doc:"it is an occurrence of a series, or a very large booking, that was cancelled before it was provisioned. Its accounts and workers are no longer stored, so spec.users is empty and nodes has only the frontend"`
	Opens       string         `json:"opens,omitempty" doc:"id of the course that it opens outside its dates. It gets no workers"`
	Files       *FileAccess    `json:"files,omitempty" doc:"it is access to files, which is free of charge and cannot be changed"`
	Apps        []App          `json:"apps,omitempty" doc:"the web applications of its rolls"`
	Wait        *Wait          `json:"wait,omitempty" doc:"while waitlisted"`
	ParksUntil  time.Time      `json:"parksUntil,omitzero" doc:"only after an outage or a restore of the site: the end of the slot parks the cluster until then, whatever spec.atEnd says"`
	ParkedUntil *time.Time     `json:"parkedUntil,omitempty" doc:"when parked volumes are deleted"`
	FormerEnd   time.Time      `json:"formerEnd,omitzero" doc:"while it is parked or being parked: the latest end of a slot that parking has cut short. A resume without for and end lasts until then"`
	Change      *PendingChange `json:"change,omitempty" doc:"a change that is being carried out"`
	Rollout     *Rollout       `json:"rollout,omitempty" doc:"while nodes lack its rolls or packages"`
	Patching    *Patching      `json:"patching,omitempty" doc:"while vcn renews its nodes for updates, has announced that, or cannot"`
	Frontend    *Frontend      `json:"frontend,omitempty" doc:"how to log in, once placed"`
	KeptAddress string         `json:"keptAddress,omitempty" doc:"the public address that is promised to it; see spec.keepAddress"`
	Accounts    int            `json:"accounts,omitempty" doc:"only in brief lists and for viewers, where spec.users lacks some: how many accounts it has"`
	VLAN        int            `json:"vlan,omitempty"`
	Subnet      string         `json:"subnet,omitempty"`
	Nodes       []Node         `json:"nodes"`
	Phases      []Phase        `json:"phases,omitempty"`
	Periods     []Period       `json:"periods,omitempty" doc:"the times in which the reservation ran, oldest first; start and end above are its planned slot"`
	HomeDisk    Quantity       `json:"homeDisk,omitempty" doc:"size of the disk of the homes; none if they are on the frontend's disk, or on a data volume of spec.volumes"`
	Rolls       []string       `json:"rolls"`
	Unchecked   string         `json:"unchecked,omitempty" doc:"why it is not known whether its packages can be installed, until its images are being built"`
	Data        []ClusterData  `json:"data,omitempty" doc:"the homes and the data volumes, with their copies and latest backups"`
	Removed     []Home         `json:"removed,omitempty" doc:"accounts that were removed; their homes stay"`
	Spec        Spec           `json:"spec"`

	Jobs      bool       `json:"jobs,omitempty" doc:"its jobs can be listed, also after its end; the routes of its accounts' jobs work while it runs"`
	Waiting   *Waiting   `json:"waiting,omitempty" doc:"why a job does not get the extra workers that it needs; see spec.workers[].upTo"`
	FairShare *FairShare `json:"fairShare,omitempty" doc:"while it is active and has upTo: its project's share of the room for extra workers"`
	Idle      *Idle      `json:"idle,omitempty" doc:"while it has no login, no job and no load"`

	WaitingJobs []WaitingJobs `json:"waitingJobs,omitempty" doc:"why jobs wait for workers: one item for each size and time limit, in the order of the queue"`
	Cutoffs     []Cutoff      `json:"cutoffs,omitempty" doc:"extra workers that must stop before their running jobs reach their time limits"`

	Run *RunStatus `json:"run,omitempty" doc:"what has become of spec.run"`

	CoOwners []CoOwner     `json:"coOwners,omitempty" doc:"of a date: those of its series"`
	May      ClusterRights `json:"may,omitzero" doc:"what the caller may do with it"`

	Reach     []string `json:"reach,omitempty" doc:"only of a closed cluster: what it may connect to, by the rules of both its project and its specification"`
	ReachFrom []string `json:"reachFrom,omitempty" doc:"only of a closed cluster: who may connect to its frontend"`
	Dropped   *int64   `json:"droppedPackets,omitempty" doc:"what the gateway of a closed cluster has dropped since the frontend started there. Absent in lists, with wait, and while the gateway does not say"`

	Inherited Inherited `json:"inherited,omitzero" doc:"only in the answer to adding an occurrence to a series: where its accounts come from"`

	CoreHours float64 `json:"coreHours,omitempty" doc:"only in the list of reservations: what it was charged, and will be if it runs to its end"`
	Money     Money   `json:"money,omitempty" doc:"the price of that, as decimal amounts by currency; none without prices"`
}

// Wait is a place in the waitlist.
type Wait struct {
	Earliest time.Time `json:"earliest" doc:"earliest start"`
	Latest   time.Time `json:"latest" doc:"latest start; if nothing has come free by then it fails"`
	Position int       `json:"position" doc:"1 is next"`
	Passed   int       `json:"passed" doc:"how often somebody behind it was booked before it"`
	Message  string    `json:"message,omitempty" doc:"what it waits for"`
}

// Frontend is what a user needs to log in.
type Frontend struct {
	Address string `json:"address"`
	// BehindNAT says that nothing but the frontend's own host can connect to Address.
	BehindNAT bool   `json:"behindNat,omitempty" doc:"the address is private: people reach the frontend only through the hosts, as vcnctl ssh does"`
	HostKey   string `json:"hostKey" doc:"ssh public host key, to pin"`
	Former    string `json:"former,omitempty" doc:"the address that it had before it was parked, or on the date before, if it could not get that one again"`
}

// Condition stands beside the state.
type Condition struct {
	Type    string    `json:"type" enum:"degraded,missing_resources,resources_changed"`
	Message string    `json:"message"`
	Since   time.Time `json:"since"`
}

// Project is who has clusters, with what they have used.
type Project struct {
	Name         string `json:"name"`
	Running      int    `json:"running" doc:"clusters that run now"`
	Reservations int    `json:"reservations" doc:"those that are not over"`
	NodeSeconds  int64  `json:"nodeSeconds" doc:"running time summed over nodes, as far back as the ledger goes"`
	CPUSeconds   int64  `json:"cpuSeconds" doc:"running time summed over cores"`

	Description string `json:"description,omitempty"`
	Suspended   string `json:"suspended,omitempty" doc:"why the project is suspended; empty if it is not"`
}

// Event is something that happened, for people.
type Event struct {
	Index       uint64    `json:"index"`
	Time        time.Time `json:"time"`
	Reservation string    `json:"reservation,omitempty"`
	Cluster     string    `json:"cluster,omitempty" doc:"name of the reservation, as long as the hosts keep it"`
	Host        string    `json:"host,omitempty"`
	Kind        string    `json:"kind" doc:"dotted word, such as reservation.ready"`
	Message     string    `json:"message" doc:"for people; it may be reworded"`
	Parts       Text      `json:"parts,omitempty" doc:"message in typed parts, for programs that format times and sizes themselves"`
}

// Host is a physical machine as the API shows it.
type Host struct {
	HostProgram

	ID               string   `json:"id"`
	Name             string   `json:"name"`
	Classes          []Class  `json:"classes" enum:"gateway,compute,storage"`
	Address          string   `json:"address" doc:"cluster (internal) address"`
	APIAddress       string   `json:"apiAddress"`
	UserAPIAddress   string   `json:"userApiAddress,omitempty" doc:"at which users reach its API, if that is not apiAddress"`
	FailureDomain    string   `json:"failureDomain,omitempty"`
	Status           string   `json:"status" enum:"alive,dead,left,unknown"`
	Raft             string   `json:"raft" enum:"leader,voter,spare,follower"`
	CPUs             int      `json:"cpus"`
	Memory           Quantity `json:"memory"`
	Storage          Quantity `json:"storage"`
	FreeCPUs         int      `json:"freeCpus"`
	FreeMemory       Quantity `json:"freeMemory"`
	FreeStorage      Quantity `json:"freeStorage"`
	MemoryBytes      int64    `json:"memoryBytes"`
	StorageBytes     int64    `json:"storageBytes"`
	FreeMemoryBytes  int64    `json:"freeMemoryBytes"`
	FreeStorageBytes int64    `json:"freeStorageBytes"`

	BookedStorageBytes int64 `json:"bookedStorageBytes,omitempty" doc:"of disks and data volumes. Less than the rest is free if other files fill the store"`

	Accel        string   `json:"accel" enum:"kvm,tcg" doc:"how QEMU runs there. Beside another hypervisor it only builds images"`
	Hypervisor   string   `json:"hypervisor,omitempty" doc:"the hypervisor of its nodes, unless that is QEMU: xen"`
	Network      string   `json:"network" enum:"vlan,vxlan"`
	VolumeDriver string   `json:"volumeDriver,omitempty" enum:"file,lvm" doc:"how its volumes are kept; hosts of class storage only"`
	TargetEngine string   `json:"targetEngine,omitempty" enum:"embedded,lio" doc:"what serves its volumes over iSCSI; hosts of class storage only"`
	Initiator    string   `json:"initiator,omitempty" enum:"qemu,kernel" doc:"what its nodes reach volumes of other hosts with"`
	Images       []string `json:"images,omitempty"`
	Version      string   `json:"version"`
	WarningList

	System        string `json:"system,omitempty" doc:"its own operating system, such as debian-13. Clusters on it may have another"`
	Kernel        string `json:"kernel,omitempty" doc:"the release that runs"`
	PendingKernel string `json:"pendingKernel,omitempty" doc:"a newer kernel that is installed, and needs a reboot"`
	// PendingMicrocode is never set in a virtual machine.
	PendingMicrocode string `json:"pendingMicrocode,omitempty" doc:"a newer revision of the processor's microcode that is installed, and needs a reboot"`

	ReservedMemoryBytes int64 `json:"reservedMemoryBytes,omitempty" doc:"memory that the host keeps for itself, beside memoryBytes"`

	Labels      []string     `json:"labels,omitempty" doc:"labels that workers may ask for in needs"`
	Shares      []string     `json:"shares,omitempty" doc:"directories of the site that it can give to nodes now"`
	Devices     []HostDevice `json:"devices,omitempty"`
	FreeDevices Devices      `json:"freeDevices,omitempty" doc:"by pool"`
	Rates       NodeLimits   `json:"rates,omitzero" doc:"the rates that the host can deliver to all nodes and disks together; an absent rate has no bound"`

	Cordon      *Cordon       `json:"cordon,omitempty" doc:"why it takes nothing new: the first of cordons"`
	Cordons     []HostCordon  `json:"cordons,omitempty" doc:"all that keep it out of service, the operator's first"`
	KnownOff    bool          `json:"knownOff,omitempty" doc:"an operator has cordoned or forgotten it since it fell silent, so it counts as switched off"`
	Maintenance []Maintenance `json:"maintenance,omitempty" doc:"when it is not to be used"`
	PeerBar     *PeerBar      `json:"peerBar,omitempty" doc:"why it may not be a Raft peer"`
}

// Lease is the timed hold of a scarce identifier.
type Lease struct {
	Kind        string    `json:"kind" enum:"vlan,subnet,mac,public"`
	Value       string    `json:"value"`
	Reservation string    `json:"reservation"`
	Node        string    `json:"node,omitempty"`
	KeptUntil   time.Time `json:"keptUntil,omitzero" doc:"of a public address that is promised. While no frontend has it, node is empty and reservation is the next that may use it"`
}

// TokenKind is what a token may do: operator everything, project its own
// project's reservations, join one or more hosts' registration.
type TokenKind string

const (
	TokenOperator TokenKind = "operator"
	TokenProject  TokenKind = "project"
	TokenJoin     TokenKind = "join"
	// TokenFeed shows one project's iCalendar feed, and does nothing else.
	TokenFeed TokenKind = "feed"
	// TokenKey sets the ssh key of one new account, once, and does nothing else.
	TokenKey TokenKind = "key"
)

// Token is a bearer token without its secret.
type Token struct {
	ID      string    `json:"id"`
	Kind    TokenKind `json:"kind" enum:"operator,project,join,feed"`
	Project string    `json:"project,omitempty"`
	Note    string    `json:"note,omitempty"`
	Created time.Time `json:"created"`
	Expires time.Time `json:"expires"`
	// Secret is the whole token, shown once, in the answer to its creation.
	Secret string `json:"secret,omitempty"`

	Role  ProjectRole `json:"role,omitempty" doc:"of a project's token: viewer, member, manager or metrics. Of an operator's: metrics, if it may only read the site's metrics; helpdesk, if it may only read the site's state and enlarge homes"`
	Maker string      `json:"maker,omitempty" doc:"id of the person who made it. It ends when that person loses the role that it takes to make it"`

	Author string `json:"author,omitempty" doc:"id of the person who made it as an operator. It ends when that person is removed from the site"`

	Person string `json:"person,omitempty" doc:"id of the person whose session it is. Kind, project and role then follow the roles of that person"`

	Suspended string `json:"suspended,omitempty" doc:"only of the token that asks, if it is no session: why its project is suspended"`

	ExpiresSoon bool   `json:"expiresSoon,omitempty" doc:"it is in the last sixth of its life, at most six weeks, and nobody has replaced it. A token for a week or less never is"`
	ReplacedBy  string `json:"replacedBy,omitempty" doc:"id of the token that was made to replace it"`
}

// TokenRequest asks for a token.
type TokenRequest struct {
	Kind    TokenKind `json:"kind" enum:"operator,project,join"`
	Project string    `json:"project,omitempty"`
	Note    string    `json:"note,omitempty"`
	For     string    `json:"for,omitempty" doc:"life, 1m-10y; default 1h for join, 90d for project, 1y for operator"`

	Role ProjectRole `json:"role,omitempty" doc:"of a project's token: viewer, member, manager or metrics; default: member. An operator's token with the role metrics may only read the site's metrics. With the role helpdesk it may only read the site's state and enlarge homes"`

	Replaces string `json:"replaces,omitempty" doc:"id of a token of the same kind and project. That token stays valid, and nobody is asked to replace it any more"`
}

// Image is a bootable disk content.
type Image struct {
	Recipe    string   `json:"recipe" doc:"digest of appliance, system, rolls and packages"`
	Digest    string   `json:"digest,omitempty" doc:"digest of the exact package versions; known once built"`
	Appliance string   `json:"appliance"`
	OS        string   `json:"os,omitempty" doc:"operating system"`
	Rolls     []string `json:"rolls"`
	Packages  []string `json:"packages,omitempty" doc:"Debian packages beside those of the rolls"`
	Edition   string   `json:"edition,omitempty" doc:"when it was asked for, if it is a later image of the same rolls and packages"`
	Removed   bool     `json:"removed,omitempty" doc:"nobody needs it any more, and hosts remove it"`
	State     string   `json:"state" enum:"wanted,building,ready,failed"`
	Message   string   `json:"message,omitempty"`
	Failure   string   `json:"failure,omitempty" doc:"where its last build failed, and why; until it is built"`
	Output    string   `json:"output,omitempty" doc:"the end of what the scripts of added rolls printed in its last build, without control sequences"`
	Size      Quantity `json:"size,omitempty"`
	SizeBytes int64    `json:"sizeBytes,omitempty"`
	Hosts     []string `json:"hosts,omitempty"`
	// Imported is nil for an image that hosts build.
	Imported *Imported `json:"imported,omitempty" doc:"it was imported from a file, and has no appliance and no rolls"`
}

// Roll is a software bundle as the API shows it.
type Roll struct {
	Name        string       `json:"name"`
	Version     string       `json:"version"`
	Description string       `json:"description"`
	Requires    []string     `json:"requires,omitempty"`
	Conflicts   []string     `json:"conflicts,omitempty"`
	Appliances  []string     `json:"appliances"`
	Systems     []string     `json:"systems,omitempty" doc:"operating systems on which it works, with the rolls that it requires"`
	Digest      string       `json:"digest"`
	Added       *time.Time   `json:"added,omitempty" doc:"when an operator added it; without it, it comes with vcn"`
	AddedBy     string       `json:"addedBy,omitempty"`
	MayRemove   bool         `json:"mayRemove,omitempty" doc:"the caller has added it, or manages its project"`
	Project     string       `json:"project,omitempty" doc:"the only project that may use it; without it, all may"`
	Apps        []RollApp    `json:"apps,omitempty" doc:"the web applications that it serves on the frontend"`
	Sources     []RollSource `json:"sources,omitempty" doc:"its own sources of packages"`
	Notes       []string     `json:"notes,omitempty" doc:"what may not be meant in an added roll; when it is added or checked, also what is known of its packages"`
	// Adds is empty where nobody has measured it.
	Adds []RollSize `json:"adds,omitempty" doc:"what it adds to the images of frontends and workers; not there for rolls that every cluster has, for old versions, and for added rolls if the host that answers has no lists of packages"`
	// Brings is only in the answer about one roll.
	Brings []RollPart `json:"brings,omitempty" doc:"what it brings to each appliance; only where one roll is asked for"`
}

// RollSize is what a roll adds to an image that has the rolls which it requires.
type RollSize struct {
	Appliance   string   `json:"appliance" enum:"frontend,worker"`
	Size        Quantity `json:"size" doc:"as measured; of an added roll what its packages take, with those that they need"`
	SizeBytes   int64    `json:"sizeBytes"`
	BootSeconds *int     `json:"bootSeconds,omitempty" doc:"seconds of an emulated processor that it adds to a node's first boot; not there where that was not measured"`
}

// RollPart is what a roll brings to one appliance.
type RollPart struct {
	Appliance  string              `json:"appliance" doc:"* is every one"`
	Packages   []string            `json:"packages,omitempty" doc:"Debian packages"`
	PackagesOn map[string][]string `json:"packagesOn,omitempty" doc:"further packages, by operating system"`
	Kernel     string              `json:"kernel,omitempty" doc:"the package that takes the place of the cloud kernel"`
	Files      []string            `json:"files,omitempty" doc:"their paths on a node"`
	Services   []string            `json:"services,omitempty" doc:"systemd units that run"`
	Masked     []string            `json:"masked,omitempty" doc:"systemd units that cannot start"`
	Scripts    []string            `json:"scripts,omitempty" doc:"files of the roll that run when the image is built, in order"`
	FirstRun   []string            `json:"firstRun,omitempty" doc:"files of the roll that run at a node's first boot, in order"`
	Ready      []string            `json:"ready,omitempty" doc:"commands that must succeed before a node is ready"`
	Reload     []string            `json:"reload,omitempty" doc:"commands that run after live files have changed"`
	Keep       []string            `json:"keep,omitempty" doc:"paths that the frontend takes along to a new disk"`
}

// Package is a Debian package that a specification may ask for.
type Package struct {
	Name        string   `json:"name"`
	Version     string   `json:"version" doc:"version that an image built now would get"`
	Size        Quantity `json:"size" doc:"what it takes on a disk, without the packages that it needs"`
	SizeBytes   int64    `json:"sizeBytes"`
	Description string   `json:"description"`
}

// Status is the cluster of hosts at a glance.
type Status struct {
	ClusterID    string `json:"clusterId"`
	Name         string `json:"name"`
	Host         string `json:"host" doc:"who answers"`
	Leader       string `json:"leader,omitempty"`
	Forming      bool   `json:"forming" doc:"true until the expected number of voters has joined"`
	Trouble      string `json:"trouble,omitempty" doc:"a few words while work stands still; the warnings say why"`
	Voters       int    `json:"voters" doc:"voters that are alive"`
	Seats        int    `json:"seats,omitempty" doc:"all voters, alive or not"`
	Expect       int    `json:"expect"`
	Hosts        int    `json:"hosts"`
	HostsAlive   int    `json:"hostsAlive"`
	Reservations int    `json:"reservations" doc:"live ones"`
	Index        uint64 `json:"index" doc:"last applied Raft index at the answerer"`
	Version      string `json:"version"`
	// Addresses are those of the hosts. Owners may not list hosts, and need another one
	// when theirs is lost.
	Addresses []string `json:"addresses" doc:"addresses at which users reach the hosts that are alive; any of them answers"`

	Upgrading bool `json:"upgrading,omitempty" doc:"the site still works as under an earlier release, because a host that counts as alive is not upgraded"`

	Healthy *bool `json:"healthy,omitempty" doc:"only with health=true: whether the doctor has no finding"`

	WarningList
	OutOfService []string `json:"outOfService,omitempty" doc:"hosts that take nothing new, each with who said so and why"`
	Rotation     string   `json:"rotation,omitempty" doc:"how far the replacement of the CA is, while something is under way or left to do"`

	Recovery *Recovery `json:"recovery,omitempty" doc:"set from a restore until its merge; only those who may list hosts get more than its times"`
}
