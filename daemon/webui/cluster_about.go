package webui

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/wording"
)

// namesFew is how many accounts the summary of a cluster names.
const namesFew = 4

// Heading is what people call the cluster.
func (b clusterBody) Heading() string { return cmp.Or(b.Spec.Title, b.Name) }

// Software names the rolls and packages that were asked for. What every cluster has is left out.
func (b clusterBody) Software() string {
	if b.Spec.Image != "" {
		return "what the image has"
	}
	var names []string
	for _, roll := range b.Spec.Rolls {
		name, _, _ := strings.Cut(roll, "@")
		names = append(names, name)
	}
	names = slices.DeleteFunc(names, func(n string) bool { return n == "base" || n == "home" || n == "users" })
	if names = append(names, b.Spec.Packages...); len(names) == 0 {
		return "Debian alone"
	}
	return strings.Join(names, ", ")
}

// FrontendSize describes the frontend.
func (b clusterBody) FrontendSize() string {
	if b.NextSize() != "" {
		return shapeWords(b.Spec.Frontend) + ", from its next restart on"
	}
	return shapeWords(b.Spec.Frontend)
}

// NextSize says which size the frontend waits for, if any.
func (b clusterBody) NextSize() string { return wording.NextSize(b.Reservation) }

// WorkerSizes describes each group of workers.
func (b clusterBody) WorkerSizes() []string {
	var out []string
	for _, g := range b.Spec.Workers {
		text := fmt.Sprintf("%d × %s", g.Count, shapeWords(g.NodeShape))
		switch {
		case b.Opens != "":
			text = "none between dates"
		case g.Most() == 0:
			text = "none: the command runs on the frontend"
		case g.Count == 0:
			text = fmt.Sprintf("only while jobs wait: up to %d × %s", g.UpTo, shapeWords(g.NodeShape))
		case g.UpTo > 0:
			text += fmt.Sprintf("; up to %d while jobs wait", g.UpTo)
		}
		if len(b.Spec.Workers) > 1 {
			text = g.Name + ": " + text
		}
		if more := g.Hardware(); more != "" {
			text += ", " + more
		}
		if g.Netboot() {
			text += ", installed from the frontend"
		}
		if g.Disks == api.DisksKept {
			text += ", with disks that are not replaced when their store is lost"
		}
		if g.LocalDisks() {
			text += ", with disks that are lost when a worker leaves its host"
		}
		out = append(out, text)
	}
	return out
}

func shapeWords(s api.NodeShape) string {
	text := fmt.Sprintf("%s, %s memory, %s disk", count(s.CPUs, "core"), wording.Size(s.Memory), wording.Size(s.Disk))
	if s.Limits.IOPS > 0 {
		text += fmt.Sprintf(", %d IOPS", s.Limits.IOPS)
	}
	if s.Limits.DiskRate > 0 {
		text += ", " + wording.Size(s.Limits.DiskRate) + "/s of disk"
	}
	if s.Limits.NetRate > 0 {
		text += ", " + wording.Size(s.Limits.NetRate) + "/s of network"
	}
	return text
}

// Homes says where the homes are, and whether they outlive the cluster.
func (b clusterBody) Homes() string {
	if name := b.Spec.HomeVolume(); name != "" {
		return "On the data volume " + name + ". They outlive this cluster."
	}
	on := "On the frontend's disk"
	if b.HomeDisk > 0 {
		on = "On a disk of their own of " + wording.Size(b.HomeDisk)
	}
	switch {
	case !b.Live && b.State != api.StateEnding:
		return "They went with the cluster."
	case b.State == api.StateParked:
		return on + ", which is kept while the cluster is parked."
	case !b.ParksUntil.IsZero():
		return on + ". The cluster is parked at its end, because its files were out of reach for some time."
	case b.Spec.AtEnd != nil && b.Spec.AtEnd.Action == api.EndPark:
		return on + ", which is kept after the end for " + wording.Span(b.Spec.ParkFor()) + "."
	}
	return on + ". They are deleted at the end."
}

// DataVolumes are those beside the homes.
func (b clusterBody) DataVolumes() []api.VolumeMount {
	return slices.DeleteFunc(slices.Clone(b.Spec.Volumes), func(m api.VolumeMount) bool { return m.Mount == "/home" })
}

// Ports names what is open to the public.
func (b clusterBody) Ports() string {
	if b.Frontend != nil && b.Frontend.BehindNAT {
		return "None"
	}
	if len(b.Spec.Expose) == 0 {
		return "Only ssh"
	}
	return "ssh, " + strings.Join(b.Spec.Expose, ", ")
}

// People names the first accounts, and counts the others and those who have a one-time code only.
func (b clusterBody) People() string {
	var names []string
	for _, u := range b.Spec.Users[:min(len(b.Spec.Users), namesFew)] {
		names = append(names, u.Name)
	}
	text := strings.Join(names, ", ")
	if more := max(b.Accounts, len(b.Spec.Users)) - len(names); more > 0 && text == "" {
		text = count(more, "account")
	} else if more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	if b.Invited > 0 {
		text += "; " + count(b.Invited, "open invitation")
	}
	return text
}

// enter finds the ways into the cluster. A visitor works with their own account. One who has none but may
// work as any account gets the first that may use sudo.
func (b *clusterBody) enter(v *visit) {
	users, me := b.Spec.Users, v.person().ID
	i := slices.IndexFunc(users, func(u api.User) bool { return me != "" && u.Member == me })
	if b.Own = i >= 0; !b.Own && b.May.Console {
		i = slices.IndexFunc(users, func(u api.User) bool { return u.Admin })
	}
	if i < 0 || v.Suspension(b.Project) != "" {
		return
	}
	u := users[i]
	if b.Account = u.Name; !b.Usable {
		return
	}
	b.Tiles = &tiles{Base: "/w/" + api.WorkspaceID(b.Course(), u.Name), Date: b.ID,
		Apps: slices.DeleteFunc(slices.Clone(b.Apps), func(a api.App) bool { return a.Admins && !u.Admin })}
	if len(u.Keys) > 0 && b.Frontend != nil {
		b.SSH = command(wording.LoginCommand(b.Reservation, u.Name)...)
	}
}
