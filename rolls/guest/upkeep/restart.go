package upkeep

import (
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"

	"vcn/rolls/guest/inventory"
)

// rulesDir has files with lines "UNIT COMMAND". UNIT is a pattern, and the last line that matches counts.
// The command restarts the unit. Without one the unit is never restarted.
const rulesDir = "/etc/vcn/restart.d"

// service is a unit of systemd that has a main process.
type service struct {
	name, pid, cgroup string
	ofPackage         bool // neither a roll nor the owner has written its unit
	sparesChildren    bool // a restart ends the main process alone
}

// restartServices restarts the services that use replaced files, or whose packages have asked for it. It tells
// the inventory which of them it has not restarted.
func (u updater) restartServices() error {
	services, err := u.services()
	if err != nil {
		return err
	}
	asked := strings.Fields(u.node.Text(askedFile))
	var errs []error
	var failed strings.Builder
	var unrestarted []string
	for _, s := range services {
		if u.ctx.Err() != nil {
			return u.ctx.Err()
		}
		// An earlier restart may have taken this service along.
		if !u.node.Exists("/proc/" + s.pid) {
			continue
		}
		if !slices.Contains(asked, s.name) && len(inventory.ReplacedFiles(u.node, s.pid)) == 0 {
			continue
		}
		command := u.restartCommand(s)
		if command == "" {
			fmt.Println(s.name, "uses its former files until it is restarted")
			unrestarted = append(unrestarted, s.pid)
			continue
		}
		fmt.Println("restarting", s.name)
		if _, err := u.output("sh", "-c", command); err != nil {
			errs = append(errs, fmt.Errorf("restart %s: %w", s.name, err))
			fmt.Fprintln(&failed, s.name)
			unrestarted = append(unrestarted, s.pid)
		}
	}
	return errors.Join(append(errs, inventory.NoteUnrestarted(u.node, unrestarted), u.node.Write(askedFile, failed.String(), os.O_TRUNC))...)
}

// services returns the running services, sorted by name.
func (u updater) services() (all []service, err error) {
	out, err := u.output("systemctl", "show", "--property=Id,MainPID,ControlGroup,FragmentPath,KillMode", "*.service")
	for record := range strings.SplitSeq(out, "\n\n") {
		fields := map[string]string{}
		for line := range strings.SplitSeq(record, "\n") {
			name, value, _ := strings.Cut(line, "=")
			fields[name] = value
		}
		if pid := fields["MainPID"]; pid != "" && pid != "0" {
			dir := strings.TrimPrefix(path.Dir(fields["FragmentPath"]), "/usr")
			all = append(all, service{name: fields["Id"], pid: pid, cgroup: fields["ControlGroup"],
				ofPackage: dir == "/lib/systemd/system", sparesChildren: fields["KillMode"] == "process"})
		}
	}
	slices.SortFunc(all, func(a, b service) int { return strings.Compare(a.name, b.name) })
	return all, err
}

// restartCommand returns the shell command that restarts a service, or "" if that might end a job or a session.
func (u updater) restartCommand(s service) (command string) {
	isWithin := func(p process) bool { return strings.HasPrefix(p.cgroup+"/", s.cgroup+"/") }
	if !s.sparesChildren && slices.ContainsFunc(accountProcesses(u.node), isWithin) {
		return ""
	}
	if s.ofPackage { // Debian would restart it at each update of its package
		command = "systemctl try-restart -- '" + s.name + "'"
	}
	for _, file := range u.node.Names(rulesDir) {
		for line := range strings.Lines(u.node.Text(rulesDir + "/" + file)) {
			pattern, own, _ := strings.Cut(strings.TrimSpace(line), " ")
			if matches, _ := path.Match(pattern, s.name); matches {
				command = strings.TrimSpace(own)
			}
		}
	}
	return command
}
