package api

import (
	"time"
)

// OfferRequest asks when something like a specification could be had. The
// specification's own slot and shapes are what is wanted most; the rest says
// what else would do.
type OfferRequest struct {
	Spec       Spec        `json:"spec"`
	LengthMin  string      `json:"lengthMin,omitempty" doc:"shortest length that would do; default: the slot's"`
	Latest     string      `json:"latest,omitempty" doc:"latest start that would do, as slot.start; default: 30 days after the earliest"`
	WorkersMin int         `json:"workersMin,omitempty" doc:"fewest workers that would do, in all groups together; default: all"`
	Shapes     []NodeShape `json:"shapes,omitempty" doc:"other worker shapes that would do, at most 8"`
	Split      bool        `json:"split,omitempty" doc:"two slots that are as long together would do"`
	Hold       string      `json:"hold,omitempty" doc:"how long to hold the offers, 0s-1h; default 10m; 0s: nothing is held"`
}

// Kinds of offers.
const (
	OfferExact   = "exact"   // what was asked for
	OfferLater   = "later"   // the same size, at another time
	OfferFewer   = "fewer"   // fewer workers, at the time asked for
	OfferShape   = "shape"   // another worker shape
	OfferShorter = "shorter" // a shorter slot
	OfferSplit   = "split"   // two slots
)

// Offer is one answer to "when could I have this?".
type Offer struct {
	ID      string      `json:"id,omitempty" doc:"take it with reserve --offer ID; empty if nothing is held"`
	Kind    string      `json:"kind" enum:"exact,later,fewer,shape,shorter,split"`
	Name    string      `json:"name,omitempty" doc:"that the question was asked with"`
	Summary string      `json:"summary" doc:"one line for people"`
	Project string      `json:"project"`
	Parts   []OfferPart `json:"parts" doc:"one, or two of a split offer"`
	Workers int         `json:"workers"`
	Shape   NodeShape   `json:"shape" doc:"of the first worker group"`
	Expires *time.Time  `json:"expires,omitempty" doc:"until when it is held"`
	Devices Devices     `json:"devices,omitempty" doc:"of each worker of the first group"`
	Cost    *Cost       `json:"cost,omitempty" doc:"by the prices as they are set now; it names no budgets"`
}

// OfferPart is one slot of an offer.
type OfferPart struct {
	Start     time.Time `json:"start"`
	End       time.Time `json:"end"`
	Provision time.Time `json:"provision"`
	Expected  time.Time `json:"expected" doc:"when it is expected to be usable: the start, or later where it starts at once"`
}

// OfferList is the answer to an OfferRequest, best first. Only one of them can
// be taken: they share a hold.
type OfferList struct {
	Items    []Offer  `json:"items"`
	Reasons  []string `json:"reasons,omitempty" doc:"why what was asked for does not fit as it is"`
	Causes   []Cause  `json:"causes,omitempty" doc:"reasons as data, in the same order"`
	Nearest  []Offer  `json:"nearest,omitempty" doc:"where there is no offer: what would fit beyond what was asked for; it is not held"`
	Next     string   `json:"next,omitempty" doc:"what to do about the reasons, where something helps"`
	Remedies []Remedy `json:"remedies,omitempty" doc:"next as data"`
}

// Change is what is to be changed of a reservation; what is left out stays.
type Change struct {
	Name      *string              `json:"name,omitempty"`
	Title     *string              `json:"title,omitempty" doc:"what people call it; empty: the name"`
	Start     *string              `json:"start,omitempty" doc:"moves the slot, as slot.start; only before provisioning"`
	End       *string              `json:"end,omitempty" doc:"extends or shortens it, as slot.end"`
	For       *string              `json:"for,omitempty" doc:"its whole length; instead of end"`
	Extend    *string              `json:"extend,omitempty" doc:"by how much longer, such as 2h; instead of end"`
	Shorten   *string              `json:"shorten,omitempty" doc:"by how much shorter; instead of end"`
	Zone      *string              `json:"zone,omitempty" doc:"its time zone, as slot.zone; empty: none. The slot stays where it is"`
	Workers   map[string]int       `json:"workers,omitempty" doc:"new count by worker group"`
	Remove    []string             `json:"remove,omitempty" doc:"workers that leave, by node name, instead of the last ones"`
	Deadline  *string              `json:"deadline,omitempty" doc:"workers that leave, or whose turn for other software has come, are stopped after this long even if jobs run on them; never if that is unknown; default: wait for ever"`
	Frontend  *NodeShape           `json:"frontend,omitempty" doc:"new shape of the frontend"`
	Shapes    map[string]NodeShape `json:"shapes,omitempty" doc:"new shape by worker group"`
	Rolls     *[]string            `json:"rolls,omitempty" doc:"all rolls it shall have"`
	Packages  *[]string            `json:"packages,omitempty" doc:"all Debian packages it shall have beside those of its rolls"`
	KeepPaths *[]string            `json:"keepPaths,omitempty" doc:"all files and directories that the frontend shall take along to a new disk, beside those of its rolls"`
	Home      *Quantity            `json:"home,omitempty" doc:"new size of the homes; once their disk exists it can only grow. 0: as large as the frontend's disk"`
	HomeQuota *Quantity            `json:"homeQuota,omitempty" doc:"how much each account may have in /home; 0: no limit"`
	Expose    *[]string            `json:"expose,omitempty" doc:"all ports of the frontend that shall be open to the public; ssh always is"`
	Users     []User               `json:"users,omitempty" doc:"accounts to add; one that the cluster has gets these keys and rights instead"`
	// RemoveUsers are accounts by name.
	RemoveUsers []string `json:"removeUsers,omitempty" doc:"accounts to remove, by name: their sessions and jobs end, their homes stay"`
	AllMembers  *bool    `json:"allMembers,omitempty" doc:"true: every member of the project has an account, also those who join later. false: the accounts stay, and no more come"`
	AtEnd       *AtEnd   `json:"atEnd,omitempty"`
	Notify      *Notify  `json:"notify,omitempty"`

	AddGroups     []WorkerGroup `json:"addGroups,omitempty" doc:"worker groups to add. An image that it lacks is made of its own rolls and packages"`
	AddVolumes    []VolumeMount `json:"addVolumes,omitempty" doc:"data volumes of the project that it gets; not at /home"`
	RemoveVolumes []string      `json:"removeVolumes,omitempty" doc:"data volumes that it gives back, by name; not the one at /home. A running cluster keeps one until all its nodes have unmounted it"`

	UpTo map[string]int `json:"upTo,omitempty" doc:"new upTo by worker group; 0: it does not follow the queue. Extra workers beyond it leave when their jobs have ended"`

	RemoveLimits map[string][]string `json:"removeLimits,omitempty" doc:"rates that are no longer limited, by worker group or frontend, such as {compute: [iops]}; not those that the operator's policy names"`

	HomeSnapshots *Schedule `json:"homeSnapshots,omitempty" doc:"how often a snapshot of the homes is made; what it leaves out stays"`
	HomeBackups   *Schedule `json:"homeBackups,omitempty" doc:"how often the homes are backed up; what it leaves out stays"`

	Reach     *[]string `json:"reach,omitempty" doc:"all that it may connect to, as in the specification; an empty list: the default"`
	ReachFrom *[]string `json:"reachFrom,omitempty" doc:"all who may connect to it, as in the specification; an empty list: the default"`

	// These fields leave alone what they do not name, so one change suits occurrences that differ. See [Change.Resolve].

	AddUsers  []User     `json:"addUsers,omitempty" doc:"accounts to add. A cluster that has the account of the same person keeps it as it is"`
	EditUsers []UserEdit `json:"editUsers,omitempty" doc:"changes of single fields of accounts"`
	Only      []string   `json:"only,omitempty" doc:"the fields of atEnd and notify that change, such as atEnd.grace or notify.mail; default: all"`
}

// How a change of one field is made.
const (
	HowInPlace   = "in_place"   // nothing restarts
	HowRolling   = "rolling"    // one node after another is drained and restarted, or workers come and go
	HowReplace   = "replace"    // nodes are made anew; what users hold elsewhere stays
	HowLosesData = "loses_data" // disks are deleted with what is on them
)

// FieldChange is what changing one field does.
type FieldChange struct {
	Field string `json:"field"`
	From  string `json:"from"`
	To    string `json:"to"`
	How   string `json:"how" enum:"in_place,rolling,replace,loses_data"`
	Note  string `json:"note,omitempty"`

	FromParts Text `json:"fromParts,omitempty" doc:"from in typed parts; absent if it has only words and times"`
	ToParts   Text `json:"toParts,omitempty" doc:"the same for to"`
	NoteParts Text `json:"noteParts,omitempty" doc:"the same for note"`
}

// ChangePlan is the answer to a change's dry run.
type ChangePlan struct {
	Name       string        `json:"name"`
	Fields     []FieldChange `json:"fields" doc:"empty: nothing would change"`
	LosesData  bool          `json:"losesData" doc:"true: wants allowDataLoss=NAME"`
	Start      time.Time     `json:"start"`
	End        time.Time     `json:"end"`
	Nodes      []Node        `json:"nodes" doc:"as they would be"`
	NewerRolls []string      `json:"newerRolls,omitempty" doc:"later versions of rolls that its specification names without a version; it keeps its own until its rolls change"`
	Cost       *Cost         `json:"cost,omitempty" doc:"what the change adds; negative if it saves"`
}

// ParkRequest ends a slot now and keeps the volumes.
type ParkRequest struct {
	For string `json:"for,omitempty" doc:"how long they are kept; 1h-1y, default: atEnd.parkFor, or 30d"`
}

// Series is reservations that were booked by one recurrence rule.
type Series struct {
	ID           string        `json:"id"`
	Name         string        `json:"name"`
	Project      string        `json:"project"`
	Zone         string        `json:"zone"`
	Repeat       string        `json:"repeat"`
	Except       []string      `json:"except,omitempty"`
	Created      time.Time     `json:"created"`
	Reservations []Reservation `json:"reservations"`

	Owner     string        `json:"owner" doc:"as that of a reservation"`
	OwnerName string        `json:"ownerName,omitempty"`
	CoOwners  []CoOwner     `json:"coOwners,omitempty"`
	May       ClusterRights `json:"may,omitzero" doc:"what the caller may do with it and its dates"`
}

// SeriesResult says what became of each date of a series.
type SeriesResult struct {
	Series  *Series      `json:"series,omitempty" doc:"empty for a dry run, and for a change from a date on"`
	Booked  []SeriesDate `json:"booked"`
	Missing []SeriesDate `json:"missing,omitempty" doc:"those that do not fit, with why"`
	Skipped []string     `json:"skipped,omitempty" doc:"local times of the rule, such as 2031-03-30T02:30, that get no reservation because the clocks are put forward then"`
	// Unchecked is that of [Reservation], for all of them.
	Unchecked string `json:"unchecked,omitempty" doc:"why it is not known whether their packages can be installed"`
	Cost      *Cost  `json:"cost,omitempty" doc:"of a dry run; of a change, what it adds"`

	Sizes *GrownSizes `json:"sizes,omitempty" doc:"of a dry run, and only if sizes that the specification leaves out have grown beyond their least defaults"`
}

// Changed counts the dates that a change has altered, or would alter in a dry run.
func (r SeriesResult) Changed() int {
	n := 0
	for _, d := range r.Booked {
		if !d.Unchanged {
			n++
		}
	}
	return n
}

// SeriesDate is one date of a series.
type SeriesDate struct {
	Name    string    `json:"name"`
	Start   time.Time `json:"start"`
	End     time.Time `json:"end"`
	Reasons []string  `json:"reasons,omitempty"`
	Causes  []Cause   `json:"causes,omitempty" doc:"reasons as data, in the same order"`

	Changes     []FieldChange `json:"changes,omitempty" doc:"only in the dry run of a change: the first fields that would differ. None: the date stays as it is"`
	MoreChanges int           `json:"moreChanges,omitempty" doc:"how many fields are left out"`
	Unchanged   bool          `json:"unchanged,omitempty" doc:"only in the answer to a change: the date needs no change, and stays as it is"`
}

// Explanation says why a placement is where it is, or why there is none.
type Explanation struct {
	ID      string     `json:"id"`
	Name    string     `json:"name"`
	State   State      `json:"state" enum:"waitlisted,booked,provisioning,ready,active,ending,parked,ended,failed,cancelled"`
	Lines   []string   `json:"lines" doc:"sentences about the whole, in order"`
	Nodes   []NodeWhy  `json:"nodes"`
	Blocked []string   `json:"blocked,omitempty" doc:"what would stand in the way of a longer slot"`
	Causes  []Cause    `json:"causes,omitempty" doc:"blocked as data, in the same order"`
	Until   *time.Time `json:"until,omitempty" doc:"the longest end that is possible now"`
}

// NodeWhy says why one node is where it is.
type NodeWhy struct {
	Node    string   `json:"node"`
	Host    string   `json:"host"`
	Storage string   `json:"storage"`
	Why     string   `json:"why" doc:"a sentence that names the node and its hosts"`
	Passed  []string `json:"passed,omitempty" doc:"hosts that were not chosen, with why; the first few"`
}

// Calendar is who holds what, and what is free, over time.
type Calendar struct {
	From  time.Time      `json:"from"`
	Until time.Time      `json:"until"`
	Hosts []CalendarHost `json:"hosts"`
	Slots []CalendarSlot `json:"slots" doc:"reservations that the asker may see, by start"`
	Free  []CalendarFree `json:"free" doc:"what is free of all usable hosts together, from each time until the next"`
}

// CalendarHost is one host's share.
type CalendarHost struct {
	Name         string         `json:"name"`
	Classes      []Class        `json:"classes" enum:"gateway,compute,storage"`
	CPUs         int            `json:"cpus"`
	Memory       Quantity       `json:"memory"`
	Storage      Quantity       `json:"storage"`
	MemoryBytes  int64          `json:"memoryBytes"`
	StorageBytes int64          `json:"storageBytes"`
	Unusable     string         `json:"unusable,omitempty" doc:"why nothing new goes there"`
	Spans        []CalendarSpan `json:"spans"`
	Devices      Devices        `json:"devices,omitempty" doc:"devices in service, by pool"`
	NICPools     []string       `json:"nicPools,omitempty" doc:"the pools whose devices are NICs; schedulers know the others as GPUs"`
}

// CalendarSpan is what one reservation holds of a host. Of others' reservations
// only the amounts are shown.
type CalendarSpan struct {
	From         time.Time `json:"from"`
	Until        time.Time `json:"until"`
	Reservation  string    `json:"reservation,omitempty"`
	Name         string    `json:"name,omitempty"`
	Project      string    `json:"project,omitempty"`
	Kind         string    `json:"kind" enum:"reservation,hold,parked" doc:"parked: only disks are kept, those of a parked cluster or a data volume"`
	Maintenance  bool      `json:"maintenance,omitempty" doc:"a hold that keeps the host free for work on it; name says why"`
	CPUs         int       `json:"cpus"`
	Memory       Quantity  `json:"memory"`
	Storage      Quantity  `json:"storage"`
	MemoryBytes  int64     `json:"memoryBytes"`
	StorageBytes int64     `json:"storageBytes"`
	Devices      Devices   `json:"devices,omitempty"`
}

// CalendarSlot is one reservation's slot.
type CalendarSlot struct {
	ID        string    `json:"id"`
	Name      string    `json:"name"`
	Project   string    `json:"project"`
	State     State     `json:"state" enum:"waitlisted,booked,provisioning,ready,active,ending,parked,ended,failed,cancelled"`
	Start     time.Time `json:"start"`
	End       time.Time `json:"end"`
	Provision time.Time `json:"provision"`
	Zone      string    `json:"zone,omitempty"`
	Workers   int       `json:"workers"`
	Series    string    `json:"series,omitempty"`
	Title     string    `json:"title,omitempty" doc:"for people: the title of its specification, or else the name of its series"`
}

// CalendarFree is what is free from a time on.
type CalendarFree struct {
	From         time.Time `json:"from"`
	CPUs         int       `json:"cpus"`
	Memory       Quantity  `json:"memory"`
	Storage      Quantity  `json:"storage"`
	MemoryBytes  int64     `json:"memoryBytes"`
	StorageBytes int64     `json:"storageBytes"`
}

// FeedRequest asks for the address of a project's iCalendar feed.
type FeedRequest struct {
	Project string `json:"project,omitempty" doc:"default: the token's"`
	For     string `json:"for,omitempty" doc:"life, 1d-10y; default 1y"`
}

// Feed is the address of a project's iCalendar feed. It shows times, names and
// states, needs no token, and is a secret by itself; it is shown once.
type Feed struct {
	ID      string    `json:"id" doc:"revoke it as a token: vcnctl token revoke ID"`
	Project string    `json:"project"`
	URL     string    `json:"url" doc:"path and query; put the address of a host before it"`
	Expires time.Time `json:"expires"`
}

// Policy is what the operator sets for all projects.
type Policy struct {
	HoldMax     string   `json:"holdMax" doc:"longest hold of offers, 0s-1h; default 1h"`
	HoldsMax    int      `json:"holdsMax" doc:"holds of one project at a time, 0-100; default 10"`
	ParkMax     string   `json:"parkMax" doc:"longest parking, 1h-1y; default 90d"`
	ParkBytes   Quantity `json:"parkBytes" doc:"parked volumes of one project; 0: unlimited"`
	SeriesMax   int      `json:"seriesMax" doc:"dates of one series, 1-400; default 100"`
	WaitMax     int      `json:"waitMax" doc:"waitlisted reservations of one project, 0-1000; default 20"`
	DataBytes   Quantity `json:"dataBytes" required:"false" doc:"data volumes of one project; 0: unlimited"`
	FreshImages string   `json:"freshImages,omitempty" doc:"age at which images that clusters use are built anew, 1d-1y; 0s: never; default 30d; left out: it stays"`
	OS          string   `json:"os,omitempty" doc:"operating system of new clusters that name none: debian-12 or debian-13, the default; left out: it stays"`

	Limits NodeLimits `json:"limits,omitzero" doc:"rates of each new node that names none"`

	IdleAfter string `json:"idleAfter,omitempty" doc:"a cluster without a login, a job or load for so long is warned, 5m-1y. It is parked as long again after that, at most an hour; 0s: never, the default"`

	KeepDeleted string `json:"keepDeleted,omitempty" doc:"how long deleted data volumes, and the homes of clusters that have ended, can be taken back, 0s-90d; default 3d; left out: it stays"`

	Placement string `json:"placement,omitempty" doc:"spread: new nodes and their disks go to the emptiest hosts, the default. pack: they go to the fullest hosts that have room, so that others stay free; left out: it stays"`

	NewPeers string `json:"newPeers,omitempty" doc:"allowed: hosts that join may become Raft peers, the default. barred: each is barred until an operator allows it; left out: it stays"`

	LapseAfter string `json:"lapseAfter,omitempty" doc:"the roles of a person who has not logged in for so long lapse until the next login, 30d-2y; 0s: never; default 180d; left out: it stays"`
	LapseOf    string `json:"lapseOf,omitempty" doc:"whose roles lapse. provider: those of people who log in at an identity provider, the default. all: also those of invited people; left out: it stays"`

	Snapshots     Schedule `json:"snapshots,omitzero" doc:"default schedule of snapshots, for homes and data volumes whose owners set none. These snapshots book no capacity, and count for no quota. By default 1d, and 3 are kept; left out: it stays"`
	Backups       Schedule `json:"backups,omitzero" doc:"default schedule of backups, likewise. It begins once there is a repository. By default 1d, and 7 are kept; left out: it stays"`
	ScheduleAfter string   `json:"scheduleAfter,omitempty" doc:"only homes and volumes that live longer than this get the default schedules, 0s-1y; default 3d; left out: it stays"`

	ExtraFor    string `json:"extraFor,omitempty" doc:"how far ahead extra workers are booked, and so the longest time limit of a job on them, 10m-1y; 0s: until their slots end; default 2d; left out: it stays"`
	KeepFree    string `json:"keepFree,omitempty" doc:"part of the site's cores and memory that extra workers leave free, 0%-90%; default 10%; left out: it stays"`
	PatchWithin string `json:"patchWithin,omitempty" doc:"running nodes get Debian's updates within this time, 10m-1y; 0s: only when their owners renew them; default 14d; left out: it stays"`

	RecordsMax Quantity `json:"recordsMax,omitempty" doc:"size of one project's records in the control state, 1MiB-4GiB. A project that has reached it books nothing new; default 32MiB"`
}
