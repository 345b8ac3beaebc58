package webui

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"vcn/api"
	"vcn/api/option"
	"vcn/api/wording"
)

// settingsSection is a part of the form of settings.
type settingsSection struct {
	Title  string
	About  string // stands beside the title
	Hint   string
	Fields []setting
}

// setting is one field of it.
type setting struct {
	formInput // with the present value
	set       setter
}

// optionInput returns the input of an option, with the name and the label that it has in the booking form.
func optionInput(flag, hint, value string) formInput {
	o := option.Named(flag)
	return textInput(o.Input, o.Label, hint, value)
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

// endField returns the AtEnd of a change, of which one more field is to be set. The other fields stay as each date has them.
func endField(ch *api.Change, name string) *api.AtEnd {
	ch.Only = append(ch.Only, "atEnd."+name)
	return orNew(&ch.AtEnd)
}

// notifyField is endField for Notify.
func notifyField(ch *api.Change, name string) *api.Notify {
	ch.Only = append(ch.Only, "notify."+name)
	return orNew(&ch.Notify)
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
	return setting{optionInput(flag, hint, strings.Join(o.Value.Words(now), " ")), set}
}

func settingsOf(c api.Reservation) []settingsSection {
	s := c.Spec
	const restart = "A frontend that runs gets other cores and memory at its next restart. Its disk can change only before it starts."
	sections := []settingsSection{softwareSettings(s), {"Frontend", shapeWords(s.Frontend), restart, shapeSettings(api.FrontendName, s.Frontend)}}
	for _, g := range s.Workers {
		sections = append(sections, settingsSection{"Each worker of " + g.Name, shapeWords(g.NodeShape), "", shapeSettings(g.Name, g.NodeShape)})
	}
	return append(sections, settingsSection{"Names", "title, name and time zone", "", []setting{
		optionSetting(s, "title", "what people see"),
		{textInput("name", "Name", "for the command line and DNS", c.Name), setText(func(ch *api.Change) *string { return orNew(&ch.Name) })},
		{textInput("zone", "Time zone", "such as Europe/Berlin", c.Zone), setText(func(ch *api.Change) *string { return orNew(&ch.Zone) })},
	}}, settingsSection{"Network", "ports and addresses", "", []setting{
		optionSetting(s, "expose", "such as 443 60000-60010/udp"),
		optionSetting(s, "reach", "all, none, or addresses; empty: all that the project may"),
		optionSetting(s, "reach-from", "written in the same way"),
	}}, settingsSection{"Copies of the homes", "snapshots and backups", "", slices.Concat(
		scheduleSettings("snapshots", *orNew(&s.HomeSnapshots), func(ch *api.Change) *api.Schedule { return orNew(&ch.HomeSnapshots) }),
		scheduleSettings("backups", *orNew(&s.HomeBackups), func(ch *api.Change) *api.Schedule { return orNew(&ch.HomeBackups) }),
	)}, endSettings(*orNew(&s.AtEnd)), notifySettings(*orNew(&s.Notify)))
}

func softwareSettings(s api.Spec) settingsSection {
	rolls := setting{optionInput("rolls", "", rollsText(s.Rolls)).ofType("rolls"), func(r *formReader, field string, ch *api.Change) {
		// Rolls that stay keep their order, and new ones follow.
		chosen := r.words(field)
		stay := slices.DeleteFunc(append([]string{}, s.Rolls...), func(roll string) bool { return !slices.Contains(chosen, roll) })
		added := slices.DeleteFunc(chosen, func(roll string) bool { return slices.Contains(s.Rolls, roll) })
		option.Named("rolls").Value.ToChange(ch, api.Spec{Rolls: append(stay, added...)})
	}}
	packages := optionSetting(s, "packages", "Debian packages for every node, such as gfortran r-bioc-deseq2")
	packages.Type = "packages"
	return settingsSection{"Software", "rolls and packages", "Workers get it when their jobs are done. A frontend that runs gets it when you renew it.", []setting{
		packages, rolls,
		optionSetting(s, "keep-paths", "on a new disk, such as /var/spool/cron /etc/sudoers.d"),
		{textInput("deadline", "Wait for jobs at most", "empty: until they end", "").proposing("10m", "2h", "1d"),
			setLength(func(ch *api.Change) *string { return orNew(&ch.Deadline) })},
	}}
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
		limits, err := api.ParseNodeLimits(r.text(field))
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
		{textInput("cpus-"+group, "Cores", "", strconv.Itoa(now.CPUs)).ofType("number"),
			setShape(func(r *formReader, field string, s *api.NodeShape) { s.CPUs = r.number(field) })},
		{textInput("memory-"+group, "Memory", "", now.Memory.String()), setShape(func(r *formReader, field string, s *api.NodeShape) { s.Memory = r.size(field) })},
		{textInput("disk-"+group, "Disk", "", now.Disk.String()), setShape(func(r *formReader, field string, s *api.NodeShape) { s.Disk = r.size(field) })},
		{textInput("limits-"+group, "Rates", "An empty field is no limit.", now.Limits.String()).ofType("rates"), setLimits},
	}
}

func withEntry[V any](m map[string]V, key string, value V) map[string]V {
	if m == nil {
		m = map[string]V{}
	}
	m[key] = value
	return m
}

// usualPeriods are proposed for snapshots and backups.
var usualPeriods = []string{"1h", "6h", "1d", "7d", api.ScheduleNever}

// scheduleSettings returns the fields of snapshots or of backups.
func scheduleSettings(kind string, now api.Schedule, at func(*api.Change) *api.Schedule) []setting {
	var booking reserveForm
	return []setting{
		{textInput(kind, booking.Label(kind), "empty: never", now.Every).proposing(usualPeriods...),
			func(r *formReader, field string, ch *api.Change) {
				at(ch).Every = cmp.Or(api.NormalLength(r.text(field)), api.ScheduleNever)
			}},
		{textInput(kind+"keep", booking.Label(kind+"keep"), "", strings.TrimPrefix(strconv.Itoa(now.Keep), "0")).ofType("number"),
			func(r *formReader, field string, ch *api.Change) { at(ch).Keep = r.number(field) }},
	}
}

func endSettings(now api.AtEnd) settingsSection {
	action := textInput("atend", wording.KnownField("atEnd.action"), "only parking keeps the disks", cmp.Or(now.Action, "release"))
	return settingsSection{"The end", "release or park, and warnings", "", []setting{
		{action.choosing(choice{"release", "release"}, choice{"park", "park"}),
			setText(func(ch *api.Change) *string { return &endField(ch, "action").Action })},
		{textInput("parkfor", wording.KnownField("atEnd.parkFor"), "if it is parked", now.ParkFor).proposing("7d", "30d", "90d"),
			setLength(func(ch *api.Change) *string { return &endField(ch, "parkFor").ParkFor })},
		{textInput("grace", wording.KnownField("atEnd.grace"), "after the end, up to 1 hour", now.Grace).proposing("5m", "15m", "1h"),
			setLength(func(ch *api.Change) *string { return &endField(ch, "grace").Grace })},
		{textInput("warn", wording.KnownField("atEnd.warn"), "empty: 1d 1h 10m", strings.Join(now.Warn, " ")),
			setWords(func(ch *api.Change) *[]string { return &endField(ch, "warn").Warn })},
	}}
}

func notifySettings(now api.Notify) settingsSection {
	return settingsSection{"Notifications", "mail and webhook", "", []setting{
		{textInput("mail", wording.KnownField("notify.mail"), "", now.Mail), setText(func(ch *api.Change) *string { return &notifyField(ch, "mail").Mail })},
		{textInput("webhook", wording.KnownField("notify.webhook"), "an https URL", now.Webhook),
			setText(func(ch *api.Change) *string { return &notifyField(ch, "webhook").Webhook })},
	}}
}
