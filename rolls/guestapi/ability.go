package guestapi

// Dir has vcn's programs in a node.
const Dir = "/usr/lib/vcn/"

// ProgramName is the name of vcn-guest, on hosts and in Dir.
const ProgramName = "vcn-guest"

// Ability is a command of vcn-guest. An image has a link to vcn-guest for each ability that its rolls declare.
type Ability string

// Released rolls name these, so none can be removed or renamed.
const (
	Accounts      Ability = "accounts"
	AppGuard      Ability = "app-guard"
	Broadcast     Ability = "broadcast"
	Envs          Ability = "envs"
	Homes         Ability = "homes"
	InUse         Ability = "in-use"
	Inventory     Ability = "inventory"
	JobHistory    Ability = "job-history"
	JobIDs        Ability = "job-ids"
	Live          Ability = "live"
	Material      Ability = "material"
	OpenJobs      Ability = "open-jobs"
	Owners        Ability = "owners"
	QueueWait     Ability = "queue-wait"
	Run           Ability = "run"
	Seff          Ability = "seff"
	Slices        Ability = "slices"
	SlurmQueue    Ability = "slurm-queue"
	SlurmSettings Ability = "slurm-settings"
	SlurmUsers    Ability = "slurm-users"
	Space         Ability = "space"
	Upkeep        Ability = "upkeep"
	UserJobs      Ability = "user-jobs"
)

// Abilities returns all abilities, sorted.
func Abilities() []Ability {
	return []Ability{Accounts, AppGuard, Broadcast, Envs, Homes, InUse, Inventory, JobHistory, JobIDs, Live, Material, OpenJobs, Owners, QueueWait, Run, Seff, Slices,
		SlurmQueue, SlurmSettings, SlurmUsers, Space, Upkeep, UserJobs}
}

// Path returns where a node has the command.
func (a Ability) Path() string { return Dir + string(a) }

// Schedulers tell vcn of their queues by programs in QueueHooks. QueueProgram runs them all.
const (
	QueueHooks   = Dir + "queue.d/"
	QueueProgram = Dir + "queue"
)

// NoticesProgram shows notices. Only nodes on which people log in have it.
const NoticesProgram = Dir + "notices"

// Exit codes of the commands. Any other failure is 1.
const (
	ExitUsage    = 2
	ExitBadInput = 65 // what has arrived is not what was sent
	ExitBusy     = 75 // an earlier run has not ended
)
