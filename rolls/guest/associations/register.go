package associations

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"vcn/rolls/guest/node"
	"vcn/rolls/guest/passwd"
	"vcn/rolls/guest/slurm"
)

const (
	// registeredFile has a line for each of the cluster's accounts that is registered. It is kept with the database.
	registeredFile = "/var/lib/slurm/accounting/vcn-registered"
	// standardAccount is the account in Slurm that new users get.
	standardAccount = "users"
	// heldAccount marks the jobs that job_submit.lua holds, and ownHoldAccount those that were submitted with --hold.
	heldAccount    = "vcn-unregistered"
	ownHoldAccount = "vcn-unregistered-held"
	idsPerCommand  = 100
)

// Register gives each new account an association, and releases the jobs that have waited for one. It can be run again after a failure.
func Register(ctx context.Context, n node.Node) error {
	local, err := passwd.Load(os.DirFS(n.Path("/")))
	if err != nil {
		return err
	}
	accounts, _ := n.Accounts()
	before := strings.Fields(n.Text(registeredFile))
	var registered, missing []string
	var fresh []node.Account
	for _, a := range accounts {
		if _, exists := local.UID(a.Name); slices.Contains(before, a.Name) {
			registered = append(registered, a.Name)
		} else if exists {
			fresh = append(fresh, a)
		} else {
			missing = append(missing, a.Name)
		}
	}
	if len(fresh) > 0 {
		if err := addUsers(ctx, fresh); err != nil {
			return err
		}
		if err := informController(ctx, n, fresh); err != nil {
			return err
		}
	}
	for _, a := range fresh {
		registered = append(registered, a.Name)
	}
	list := node.File{Content: []byte(strings.Join(registered, "\n") + "\n"), Mode: 0o644, UID: os.Getuid(), GID: os.Getgid()}
	if err := n.ReplaceOrOverwrite(registeredFile, list); err != nil {
		return err
	}
	if err := releaseJobs(ctx, registered); err != nil {
		return err
	}
	if len(missing) > 0 {
		return fmt.Errorf("this node has no account %s yet", strings.Join(missing, ", "))
	}
	return nil
}

// addUsers puts the accounts that have no association into standardAccount.
func addUsers(ctx context.Context, accounts []node.Account) error {
	out, err := slurm.Run(ctx, "", "sacctmgr", "--noheader", "--parsable2", "list", "associations", "format=account,user")
	if err != nil {
		return err
	}
	hasUser, hasAccount := map[string]bool{}, map[string]bool{}
	for line := range strings.Lines(out) {
		account, user, _ := strings.Cut(strings.TrimSpace(line), "|")
		hasAccount[account], hasUser[user] = true, true
	}
	var names []string
	for _, a := range accounts {
		if !hasUser[a.Name] {
			names = append(names, a.Name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	if !hasAccount[standardAccount] {
		if _, err := slurm.Run(ctx, "", "sacctmgr", "--immediate", "--quiet", "add", "account", standardAccount); err != nil {
			return err
		}
	}
	_, err = slurm.Run(ctx, "", "sacctmgr", "--immediate", "--quiet", "add", "user", "names="+strings.Join(names, ","), "account="+standardAccount)
	return err
}

// informController makes sure that the controller knows the accounts by their UIDs. It has no UID for a user who was in
// the database before the account existed, and looks again only when it is reconfigured.
func informController(ctx context.Context, n node.Node, accounts []node.Account) error {
	for reconfigured := false; ; reconfigured = true {
		defaults, err := defaultAccounts(ctx)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(accounts, func(a node.Account) bool { return defaults[userKey(a)] == "" })
		if i < 0 {
			return nil
		}
		if reconfigured {
			return fmt.Errorf("slurmctld does not know the user %s yet", accounts[i].Name)
		}
		if _, err := slurm.Run(ctx, "", n.Path("/usr/bin/scontrol"), "reconfigure"); err != nil {
			return err
		}
	}
}

// userKey returns a user as scontrol prints it.
func userKey(a node.Account) string { return fmt.Sprintf("%s(%d)", a.Name, a.UID) }

// defaultAccounts returns the default account of each user that the controller knows, by userKey.
func defaultAccounts(ctx context.Context) (map[string]string, error) {
	out, err := slurm.Run(ctx, "", "scontrol", "--oneliner", "show", "assoc_mgr", "flags=users")
	defaults := map[string]string{}
	for line := range strings.Lines(out) {
		var user, account string
		if _, err := fmt.Sscanf(line, "UserName=%s DefAccount=%s", &user, &account); err == nil && account != "(null)" {
			defaults[user] = account
		}
	}
	return defaults, err
}

// releaseJobs gives the held jobs of registered users their default accounts, and lets them start.
func releaseJobs(ctx context.Context, registered []string) error {
	out, err := slurm.Run(ctx, "", "squeue", "--noheader", "--all", "--states=PENDING", "--account="+heldAccount+","+ownHoldAccount, "--format=%u %U %A %a")
	if err != nil || out == "" {
		return err
	}
	defaults, err := defaultAccounts(ctx)
	if err != nil {
		return err
	}
	jobs := map[string][]string{} // by default account
	var held []string
	for line := range strings.Lines(out) {
		var user node.Account
		var id, mark string
		if _, err := fmt.Sscan(line, &user.Name, &user.UID, &id, &mark); err != nil || !slices.Contains(registered, user.Name) {
			continue
		}
		account := defaults[userKey(user)]
		jobs[account] = append(jobs[account], id)
		if mark == heldAccount {
			held = append(held, id)
		}
	}
	// A command also fails if one of its jobs has just been cancelled. It has changed the others then.
	var errs []error
	for account, ids := range jobs {
		for some := range slices.Chunk(ids, idsPerCommand) {
			_, err := slurm.Run(ctx, "", "scontrol", "update", "JobId="+strings.Join(some, ","), "Account="+account)
			errs = append(errs, err)
		}
	}
	for some := range slices.Chunk(held, idsPerCommand) {
		_, err := slurm.Run(ctx, "", "scontrol", "release", strings.Join(some, ","))
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}
