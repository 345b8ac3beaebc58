package webui

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"vcn/api"
	"vcn/api/option"
)

// settingsSection is a part of the form of settings.
type settingsSection struct {
	Title, Hint string
	Fields      []setting
}

// setting is one field of it.
type setting struct {
	Name, Label, Hint string
	now               string
	set               setter
}

// setter puts what was typed into a change.
type setter func(r *formReader, field string, ch *api.Change)

func setText(at func(*api.Change) *string) setter {
	return func(r *formReader, field string, ch *api.Change) { *at(ch) = r.text(field) }
}

func setLength(at func(*api.Change) *string) setter {
	return func(r *formReader, field string, ch *api.Change) { *at(ch) = api.NormalLength(r.text(field)) }
}

func setWords(at func(*api.Change) *[]string) setter {
	return func(r *formReader, field string, ch *api.Change) { *at(ch) = append([]string{}, r.words(field)...) }
}

// orCopy is orNew for the parts that a change replaces whole: a new one begins as the cluster has it.
func orCopy[T any](p **T, now T) *T {
	if *p == nil {
		*p = &now
	}
	return *p
}

// optionSetting returns the field of an option that is a field of its own in a change. An empty one resets it.
func optionSetting(now api.Spec, flag, hint string) setting {
	o := option.Named(flag)
	set := func(r *formReader, field string, ch *api.Change) {
		var next api.Spec
		if list, isList := o.Value.(option.Field[[]string]); isList {
			*list.InSpec(&next) = append([]string{}, r.words(field)...) // null would mean "as it is"
		} else {
			bindOption(o).read(r, field, &next)
		}
		o.Value.ToChange(ch, next)
	}
	return setting{o.Input, o.Label, hint, strings.Join(o.Value.Words(now), " "), set}
}

func (s setting) labelled(label string) setting {
	s.Label = label
	return s
}

func settingsOf(c api.Reservation) []settingsSection {
	s := c.Spec
	sections := []settingsSection{{"Software", "Workers get it when their jobs are done. A frontend that runs gets it when you renew it.", []setting{
		optionSetting(s, "packages", "such as python3-sklearn r-base-core").labelled("Debian packages"),
		optionSetting(s, "rolls", "").labelled("Rolls"),
		optionSetting(s, "keep-paths", "on a new disk, such as /var/spool/cron /etc/sudoers.d"),
		{"deadline", "Wait for jobs at most", "such as 2h; empty: until they end", "", setLength(func(ch *api.Change) *string { return orNew(&ch.Deadline) })},
	}}, {"Frontend", "A frontend that runs gets other cores and memory at its next restart. Its disk can change only before it starts.", shapeSettings(api.FrontendName, s.Frontend)}}
	for _, g := range s.Workers {
		sections = append(sections, settingsSection{"Each worker of " + g.Name, "", shapeSettings(g.Name, g.NodeShape)})
	}
	return append(sections, settingsSection{"Names", "", []setting{
		optionSetting(s, "title", ""),
		{"name", "Name", "for vcnctl and DNS", c.Name, setText(func(ch *api.Change) *string { return orNew(&ch.Name) })},
		{"zone", "Time zone", "such as Europe/Berlin", c.Zone, setText(func(ch *api.Change) *string { return orNew(&ch.Zone) })},
	}}, settingsSection{"Network", "", []setting{
		optionSetting(s, "expose", "such as 443 60000-60010/udp"),
		optionSetting(s, "reach", "all, none, or addresses; empty: all that the project may"),
		optionSetting(s, "reach-from", "written in the same way"),
	}}, settingsSection{"Copies of the homes", "", slices.Concat(
		scheduleSettings("snapshot", *orNew(&s.HomeSnapshots), func(ch *api.Change) *api.Schedule { return orNew(&ch.HomeSnapshots) }),
		scheduleSettings("backup", *orNew(&s.HomeBackups), func(ch *api.Change) *api.Schedule { return orNew(&ch.HomeBackups) }),
	)}, endSettings(*orNew(&s.AtEnd)), notifySettings(*orNew(&s.Notify)))
}

// shapeSettings returns the fields of the frontend, or of a group of workers.
func shapeSettings(group string, now api.NodeShape) []setting {
	setShape := func(read func(*formReader, string, *api.NodeShape)) setter {
		return func(r *formReader, field string, ch *api.Change) {
			shape := ch.Shapes[group]
			if group == api.FrontendName && ch.Frontend != nil {
				shape = *ch.Frontend
			}
			before := shape
			read(r, field, &shape)
			switch {
			case shape == before && len(r.errs) == 0: // the API takes zero for "as it is"
				r.bad(field, r.text(field), errors.New("more than zero"))
			case group == api.FrontendName:
				ch.Frontend = &shape
			default:
				ch.Shapes = withEntry(ch.Shapes, group, shape)
			}
		}
	}
	setLimits := func(r *formReader, field string, ch *api.Change) {
		limits, err := parseRates(r.text(field))
		if err != nil && r.Any(field) {
			r.bad(field, r.text(field), err)
		}
		if limits != (api.NodeLimits{}) {
			setShape(func(_ *formReader, _ string, s *api.NodeShape) { s.Limits = limits })(r, field, ch)
		}
		if gone := slices.DeleteFunc(now.Limits.Names(), func(name string) bool { return slices.Contains(limits.Names(), name) }); len(gone) > 0 {
			ch.RemoveLimits = withEntry(ch.RemoveLimits, group, gone)
		}
	}
	return []setting{
		{"cpus-" + group, "Cores", "", strconv.Itoa(now.CPUs), setShape(func(r *formReader, field string, s *api.NodeShape) { s.CPUs = r.number(field) })},
		{"memory-" + group, "Memory", "", now.Memory.String(), setShape(func(r *formReader, field string, s *api.NodeShape) { s.Memory = r.size(field) })},
		{"disk-" + group, "Disk", "", now.Disk.String(), setShape(func(r *formReader, field string, s *api.NodeShape) { s.Disk = r.size(field) })},
		{"limits-" + group, "Rates", "such as iops=500,netRate=50MiB", now.Limits.String(), setLimits},
	}
}

func withEntry[V any](m map[string]V, key string, value V) map[string]V {
	if m == nil {
		m = map[string]V{}
	}
	m[key] = value
	return m
}

func scheduleSettings(kind string, now api.Schedule, at func(*api.Change) *api.Schedule) []setting {
	return []setting{
		{kind + "s", "A " + kind + " every", "such as 1d; empty: never", now.Every,
			func(r *formReader, field string, ch *api.Change) {
				at(ch).Every = cmp.Or(api.NormalLength(r.text(field)), "never")
			}},
		{kind + "skeep", "How many " + kind + "s stay", "", strings.TrimPrefix(strconv.Itoa(now.Keep), "0"),
			func(r *formReader, field string, ch *api.Change) { at(ch).Keep = r.number(field) }},
	}
}

func endSettings(now api.AtEnd) settingsSection {
	at := func(ch *api.Change) *api.AtEnd { return orCopy(&ch.AtEnd, now) }
	return settingsSection{"At the end", "", []setting{
		{"atend", "What happens", "release, or park to keep the disks", cmp.Or(now.Action, "release"), setText(func(ch *api.Change) *string { return &at(ch).Action })},
		{"parkfor", "Keep parked disks for", "such as 30d", now.ParkFor, setLength(func(ch *api.Change) *string { return &at(ch).ParkFor })},
		{"grace", "Time to save work", "up to 1h", now.Grace, setLength(func(ch *api.Change) *string { return &at(ch).Grace })},
		{"warn", "Warn before", "empty: 1d 1h 10m", strings.Join(now.Warn, " "), setWords(func(ch *api.Change) *[]string { return &at(ch).Warn })},
	}}
}

func notifySettings(now api.Notify) settingsSection {
	return settingsSection{"Notifications", "", []setting{
		{"mail", "Mail address", "", now.Mail, setText(func(ch *api.Change) *string { return &orCopy(&ch.Notify, now).Mail })},
		{"webhook", "Webhook", "an https URL", now.Webhook, setText(func(ch *api.Change) *string { return &orCopy(&ch.Notify, now).Webhook })},
	}}
}
