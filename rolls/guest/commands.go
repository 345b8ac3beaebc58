package guest

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"vcn/rolls/guest/accounts"
	"vcn/rolls/guest/activity"
	"vcn/rolls/guest/appguard"
	"vcn/rolls/guest/associations"
	"vcn/rolls/guest/envs"
	"vcn/rolls/guest/inventory"
	"vcn/rolls/guest/jobids"
	"vcn/rolls/guest/limits"
	"vcn/rolls/guest/live"
	"vcn/rolls/guest/material"
	"vcn/rolls/guest/node"
	"vcn/rolls/guest/owners"
	"vcn/rolls/guest/seff"
	"vcn/rolls/guest/slurmconf"
	"vcn/rolls/guest/upkeep"
	"vcn/rolls/guestapi"
)

// command is one form of an ability's command line.
type command struct {
	ability guestapi.Ability
	args    string // a word in capitals stands for any argument
	help    string
	run     func(n node.Node, args []string) error
}

// ownArgs are those of a command for people. It reads them itself, and has its own help.
const ownArgs = "..."

var commands = []command{
	{guestapi.Accounts, "", "give this node the accounts of /etc/vcn/users",
		func(n node.Node, _ []string) error { return accounts.Sync(n) }},
	{guestapi.Accounts, "boot", "the same, but succeed while a change is unfinished",
		func(n node.Node, _ []string) error { return accounts.SyncAtBoot(n) }},
	{guestapi.AppGuard, "", "tell web applications which account connects",
		func(n node.Node, _ []string) error { return appguard.Serve(n) }},
	{guestapi.Broadcast, "TEXT", "write to all terminals", broadcast},
	{guestapi.Envs, ownArgs, "share conda environments; people call it vcn-env", envs.Main},
	{guestapi.Homes, "", "give each account a home",
		func(n node.Node, _ []string) error { return accounts.MakeHomes(n) }},
	{guestapi.Homes, "first", "the same, and complete the homes that other rolls have begun",
		func(n node.Node, _ []string) error { return accounts.MakeFirstHomes(n) }},
	{guestapi.InUse, "SECONDS", "print what uses this node; a login counts for SECONDS", printUse},
	{guestapi.Inventory, "list", "print what the owner has added, and a new disk would drop", listAdditions},
	{guestapi.Inventory, "report", "the same for a host, with the versions that differ from the image's", reportInventory},
	{guestapi.Inventory, "record", "note what the image has; a build ends with this",
		func(n node.Node, _ []string) error { return inventory.Record(n) }},
	{guestapi.JobHistory, "note", "add the jobs that Slurm knows to the history and the use, if they have changed", noteJobHistory},
	{guestapi.JobHistory, "print", "add them in any case, and print the history", printJobHistory},
	{guestapi.JobHistory, "use", "print what the jobs of each account have held, by day", printJobUse},
	{guestapi.JobHistory, "last-use", "the same before the cluster stops; running jobs count no further", printJobUse},
	{guestapi.JobIDs, "start", "choose Slurm's first job id, above all that the volumes have seen",
		func(n node.Node, _ []string) error { return jobids.Start(n) }},
	{guestapi.JobIDs, "follow", "reserve the next ids on the volumes", withSlurmTimeout(jobids.Follow)},
	{guestapi.JobIDs, "stop", "give the unused ids back", returnJobIDs},
	{guestapi.Live, "DIGEST", "apply the tar of live files on standard input",
		func(n node.Node, args []string) error { return live.Apply(n, os.Stdin, args[0]) }},
	{guestapi.Material, "", "keep each student's copy of /home/Material up to date",
		func(n node.Node, _ []string) error { return material.Watch(n) }},
	{guestapi.OpenJobs, "", "let the limits of jobs without one follow their extra workers", followOpenJobs},
	{guestapi.Owners, "convert DIR", "give the files of the data volume at DIR to their accounts",
		func(n node.Node, args []string) error { return owners.Convert(n, args[1]) }},
	{guestapi.Owners, "share DIR", "give the new data volume at DIR to the project's group",
		func(n node.Node, args []string) error { return owners.Share(n, args[1]) }},
	{guestapi.Owners, "unshare DIR", "close the volume of homes at DIR to that group",
		func(n node.Node, args []string) error { return owners.Unshare(n, args[1]) }},
	{guestapi.Owners, "check-list", "fail if the volume whose list is on standard input needs that",
		func(n node.Node, _ []string) error { return owners.CheckList(n, os.Stdin) }},
	{guestapi.Owners, "check-read-only DIR", "fail if an account would own another's files at DIR",
		func(n node.Node, args []string) error { return owners.CheckReadOnly(n, args[1]) }},
	{guestapi.QueueWait, "SECONDS MARK", "wait for a change of a queue, and print the next MARK", awaitQueue},
	{guestapi.Run, "order SECONDS", "take the run on standard input, wait for news, and print its status", orderRun},
	{guestapi.Run, "supervise", "start its command once, and wait for its jobs", superviseRun},
	{guestapi.Run, "attach ID USER UPLOAD OFFSET", "send its log and its status to vcnctl", attachToRun},
	{guestapi.Seff, ownArgs, "tell how much of its cores and memory a job has used", seff.Main},
	{guestapi.Slices, "watch", "end programs of accounts that exceed their limits",
		func(n node.Node, _ []string) error { return limits.Open(n).Watch() }},
	{guestapi.Slices, "once", "do one round of that", enforceLimits},
	{guestapi.Slices, "usage", "print what each account uses", printAccountUsage},
	{guestapi.Slices, "end NAME", "end all programs of an account",
		func(n node.Node, args []string) error { return limits.Open(n).EndPrograms(args[1]) }},
	{guestapi.SlurmQueue, "", "print which of Slurm's jobs wait for workers, and what the workers do", printSlurmQueue},
	{guestapi.SlurmSettings, "apply", "have the running controller take /etc/slurm/local.conf", withSlurmTimeout(slurmconf.Apply)},
	{guestapi.SlurmSettings, "prepare", "merge that file with vcn's settings, before a restart", withSlurmTimeout(slurmconf.Prepare)},
	{guestapi.SlurmSettings, "start", "the same for a controller that starts", withSlurmTimeout(slurmconf.Start)},
	{guestapi.SlurmSettings, "follow", "pass the settings with which it runs on to other nodes", withSlurmTimeout(slurmconf.Follow)},
	{guestapi.SlurmUsers, "", "register new accounts in Slurm's database", withSlurmTimeout(associations.Register)},
	{guestapi.Space, "", "print how full the file systems of this node are", printSpace},
	{guestapi.Upkeep, "update", "install Debian's updates, and restart the services that need it", untilSignal(upkeep.Update)},
	{guestapi.Upkeep, "watch", "do that as often as the site's policy asks", untilSignal(upkeep.Watch)},
	{guestapi.Upkeep, "clean-tmp", "remove old temporary files that no running program has made",
		func(n node.Node, _ []string) error { return upkeep.CleanTemporary(n) }},
	{guestapi.UserJobs, "ask", "carry out the request about jobs on standard input; for any account", answerAboutJobs},
	{guestapi.UserJobs, "serve APP COMMAND", "run a web application in a job", serveApp},
}

// Main runs a command line and returns its exit code. The command is the program's name or its first argument.
// After a failure, the last line on standard error is what the cluster's owner reads.
func Main(n node.Node, argv []string) int {
	name, args := path.Base(argv[0]), argv[1:]
	if name == guestapi.ProgramName && len(args) > 0 {
		name, args = args[0], args[1:]
	}
	i := slices.IndexFunc(commands, func(c command) bool { return c.matches(name, args) })
	hasOwnHelp := i >= 0 && commands[i].args == ownArgs
	if slices.Equal(argv[1:], []string{"--help"}) && !hasOwnHelp {
		printHelp(os.Stdout)
		return 0
	}
	if i < 0 {
		printHelp(os.Stderr)
		fmt.Fprintf(os.Stderr, "\nunknown command line %q\n", strings.Join(argv, " "))
		return guestapi.ExitUsage
	}
	if commands[i].ability != guestapi.UserJobs { // jobs inherit the umask of their account
		syscall.Umask(0o022)
	}
	err := commands[i].run(n, args)
	if err == nil {
		return 0
	}
	fmt.Fprintln(os.Stderr, err)
	switch {
	case errors.Is(err, node.ErrUsage):
		return guestapi.ExitUsage
	case errors.Is(err, node.ErrBusy):
		return guestapi.ExitBusy
	case errors.Is(err, live.ErrBadInput):
		return guestapi.ExitBadInput
	}
	return 1
}

func (c command) matches(name string, args []string) bool {
	fits := func(word, arg string) bool { return word == arg || word == strings.ToUpper(word) }
	return name == string(c.ability) && (c.args == ownArgs || slices.EqualFunc(strings.Fields(c.args), args, fits))
}

func printHelp(w io.Writer) {
	fmt.Fprint(w, "vcn-guest does vcn's work in a node. Hosts and rolls run it as root.\n\n")
	for _, c := range commands {
		fmt.Fprintf(w, "  %-34s%s\n", string(c.ability)+" "+c.args, c.help)
	}
	fmt.Fprint(w, "\nExample: sudo /usr/lib/vcn/vcn-guest slices usage\n")
}

func parseSeconds(arg string) (time.Duration, error) {
	seconds, err := strconv.ParseInt(arg, 10, 32)
	if err != nil || seconds < 1 {
		return 0, fmt.Errorf("SECONDS: %q: want a whole number of at least 1", arg)
	}
	return time.Duration(seconds) * time.Second, nil
}

func broadcast(n node.Node, args []string) error {
	n.WriteToTerminals(node.Everybody, "Message from vcn:\n"+args[0])
	return nil
}

func printUse(n node.Node, args []string) error {
	window, err := parseSeconds(args[0])
	if err != nil {
		return err
	}
	use, err := activity.FindUse(n, window)
	if err == nil {
		fmt.Println(use)
	}
	return err
}

func awaitQueue(n node.Node, args []string) error {
	timeout, err := parseSeconds(args[0])
	if err != nil {
		return err
	}
	mark, err := activity.AwaitQueue(n, timeout, args[1])
	if mark != "" {
		fmt.Println(mark)
	}
	return err
}

func enforceLimits(n node.Node, _ []string) error {
	limits.Open(n).Enforce()
	return nil
}

func printAccountUsage(n node.Node, _ []string) error {
	var out strings.Builder
	for _, usage := range limits.Open(n).Usage() {
		fmt.Fprintln(&out, usage)
	}
	_, err := os.Stdout.WriteString(out.String())
	return err
}

func printSpace(n node.Node, _ []string) error {
	// Hosts ask again and again, so a run that hangs must not stay.
	time.AfterFunc(10*time.Second, func() {
		fmt.Fprintln(os.Stderr, "a file system does not answer")
		os.Exit(1)
	})
	all, err := n.FileSystems()
	for _, fileSystem := range all {
		fmt.Println(fileSystem)
	}
	return err
}
