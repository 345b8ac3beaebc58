package api

import "time"

const (
	// ScheduleSite gives a data volume the site's default schedule again.
	ScheduleSite = "site"
	// ScheduleAfterMax bounds Policy.ScheduleAfter.
	ScheduleAfterMax = 365 * 24 * time.Hour
)

// The values of ProjectSpec.SiteBackups.
const (
	SiteBackupsOn  = "on"
	SiteBackupsOff = "off"
)

// Declines reports whether a schedule says never. Nil says nothing.
func (s *Schedule) Declines() bool { return s != nil && s.Every == ScheduleNever }

// Inherits reports whether a change asks for the site's schedule.
func (s *VolumeSchedule) Inherits() bool { return s != nil && s.Every == ScheduleSite }

func (c *checker) volumeSchedule(field string, s *VolumeSchedule) {
	if !s.Inherits() {
		c.schedule(field, s.Schedule())
	}
}

func (c *checker) siteSchedules(p Policy) {
	if p.Snapshots != (Schedule{}) {
		c.schedule("snapshots", &p.Snapshots)
	}
	if p.Backups != (Schedule{}) {
		c.schedule("backups", &p.Backups)
	}
	if p.ScheduleAfter != "" {
		c.length("scheduleAfter", p.ScheduleAfter, 0, ScheduleAfterMax, "0s to 1y, such as 3d")
	}
}
