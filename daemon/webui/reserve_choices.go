package webui

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"vcn/api"
	"vcn/api/wording"
)

// hardware is the hosts that take new nodes. Forms offer only what one of them has.
type hardware []api.CalendarHost

// hardwareOf asks the calendar, which every member may read. Without an answer a form still has its own values.
func hardwareOf(ctx context.Context, v *visit) hardware {
	hosts, _ := v.CalendarHosts(ctx)
	return slices.DeleteFunc(hosts, func(h api.CalendarHost) bool { return h.Unusable != "" })
}

// Devices returns what one worker can have of each pool. Without NICs, these are the GPUs.
func (hw hardware) Devices(withNICs bool) (out []choice) {
	most := map[string]int{}
	for _, h := range hw {
		for pool, n := range h.Devices.All() {
			if slices.Contains(h.Classes, api.ClassCompute) && (withNICs || !slices.Contains(h.NICPools, pool)) {
				most[pool] = max(most[pool], min(n, api.DevicesMax))
			}
		}
	}
	for _, pool := range slices.Sorted(maps.Keys(most)) {
		for n := 1; n <= most[pool]; n++ {
			out = append(out, choice{fmt.Sprintf("%s=%d", pool, n), fmt.Sprintf("%d × %s", n, pool)})
		}
	}
	return out
}

// fits reports whether hosts can give a size to the nodes of a short form.
func (hw hardware) fits(form shortForm, size api.NodeShape) bool {
	has := func(class api.Class) bool {
		return slices.ContainsFunc(hw, func(h api.CalendarHost) bool {
			isLarge := h.CPUs >= size.CPUs && h.Memory > size.Memory+size.Memory/16 // a node needs some of its host's memory
			return isLarge && slices.Contains(h.Classes, class) && hardware{h}.serves(form)
		})
	}
	return has(api.ClassCompute) && (form.Asks != "" || has(api.ClassGateway))
}

// sizes returns the sizes that a host can give to the node of a short form, the smallest first.
func (hw hardware) sizes(form shortForm) (out []choice) {
	add := func(cores int, memory api.Quantity) {
		if hw.fits(form, api.NodeShape{CPUs: cores, Memory: memory}) {
			out = append(out, sizeChoice(cores, memory))
		}
	}
	add(1, api.GiB)
	for cores := 1; cores <= 128; cores *= 2 {
		add(cores, api.Quantity(cores)*2*api.GiB)
		add(cores, api.Quantity(cores)*8*api.GiB)
	}
	return out
}

func sizeChoice(cores int, memory api.Quantity) choice {
	return choice{fmt.Sprintf("%d/%s", cores, memory), count(cores, "core") + ", " + wording.Size(memory)}
}

var lengthChoices = []choice{{"1h", "1 hour"}, {"2h", "2 hours"}, {"4h", "4 hours"}, {"8h", "8 hours"}, {"1d", "1 day"}, {"3d", "3 days"}, {"7d", "1 week"}, {"30d", "30 days"}}

// fileChoices returns where the homes can be, and which data can be beside them.
func fileChoices(v *visit, volumes []api.Volume) []choice {
	own, usual := v.ownHome(volumes), newHomes
	homes, data := []choice{{usual, "Keep them, in a new home of my own"}}, []choice{}
	if own != nil {
		usual = own.Name + ":" + api.HomeMount
		homes = []choice{{usual, "My home, " + volumeWords(*own)}, {newHomes, "An empty home, kept on a new volume"}}
	}
	homes = append(homes, choice{"", "An empty home, deleted at the end"})
	for _, d := range mountable(volumes) {
		if isUsual := own != nil && own.ID == d.ID; canBeMounted(d) && !isUsual {
			homes = append(homes, choice{d.Name + ":" + api.HomeMount, "Go on with those on " + volumeWords(d)})
			data = append(data, choice{usual + "," + d.Name + ":/data", "My home, and " + volumeWords(d) + " at /data"})
		}
	}
	return append(homes, data...)
}

// groupFileChoices is fileChoices for a cluster that is nobody's own.
func groupFileChoices(v *visit, volumes []api.Volume) []choice {
	homes := []choice{{newHomes, "Keep them, on a new volume"}, {"", "Empty homes, deleted at the end"}}
	for _, d := range mountable(volumes) {
		if canBeMounted(d) && d.Person == "" {
			homes = append(homes, choice{d.Name + ":" + api.HomeMount, "Go on with those on " + volumeWords(d)})
		}
	}
	return homes
}

func volumeWords(d api.Volume) string {
	if d.Reservation != "" {
		return d.Name + " (in use now)"
	}
	return d.Name
}

// Mountable returns the project's volumes that the visitor may mount.
func (b reserveBody) Mountable() []api.Volume { return mountable(b.Volumes) }

// FilesHint says who can read what the field "files" offers.
func (b reserveBody) FilesHint() string {
	const stays = " A volume stays until somebody deletes it, and serves one cluster at a time."
	const readers = "the project's managers, the site's operators and accounts with sudo in your cluster can read"
	switch own := b.visit.ownHome(b.Volumes); {
	case b.visit.Me == nil:
		return "A new volume belongs to the project: only the project's tokens, " + readers + " it." + stays
	case b.Form.isForGroup():
		return "A new volume is yours, and private: besides you, only " + readers + " all of it. Everybody can fetch their own home." + stays
	case own != nil && own.Shared:
		return "Your home is shared: all members of the project, and the site's operators, can read it. Its page under Volumes makes it private." + stays
	}
	return "Your home is private: besides you, only its co-owners, " + readers + " it." + stays
}

// Colleagues returns the other members who can get an account, and those whom the form names in any case.
func (b reserveBody) Colleagues() []picked {
	var all []choice
	for _, m := range b.Members {
		if m.Account != "" && m.ID != b.visit.person().ID && m.Role.Includes(api.RoleMember) {
			all = append(all, choice{m.Account, cmp.Or(m.Name, m.Account)})
		}
	}
	return pickFrom(all, b.Form.words("members")...)
}

// pickFrom marks the chosen values. It adds those that are not on offer, so that a form never changes in silence.
func pickFrom(all []choice, chosen ...string) (out []picked) {
	for _, c := range all {
		out = append(out, picked{c, slices.Contains(chosen, c.Value)})
	}
	for _, value := range chosen {
		if !hasChoice(all, value) {
			out = append(out, picked{choice{value, value}, true})
		}
	}
	return out
}

func hasChoice(all []choice, value string) bool {
	return slices.ContainsFunc(all, func(c choice) bool { return c.Value == value })
}

// Select returns a field of a short form with its options.
func (b reserveBody) Select(name, hint string) formInput {
	in := b.Input("select", name, hint)
	var all []choice
	switch form := b.Form.Short(); name {
	case "for":
		all = lengthChoices
	case "devices":
		in.Label, all = "GPUs", b.Hardware.Devices(false)
	case "files":
		in.Label, all = "Your files", fileChoices(b.visit, b.Volumes)
		if b.Form.isForGroup() {
			in.Label, all = "The group's files", groupFileChoices(b.visit, b.Volumes)
		}
	case "size":
		in.Label, in.Value, all = "Cores and memory", b.Form.nodeSize().Value, b.Hardware.sizes(*form)
		if !hasChoice(all, in.Value) {
			all = append(all, b.Form.nodeSize())
		}
	case "project":
		for _, p := range b.Projects {
			all = append(all, choice{p.Name, p.Name})
		}
	}
	in.Options = pickFrom(all, in.Value)
	return in
}
