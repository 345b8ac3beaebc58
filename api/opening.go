package api

import (
	"fmt"
	"time"
)

// Bounds and defaults of a course's access.
const (
	OpeningMin         = 15 * time.Minute // the shortest opening
	AccessWeeklyMax    = 7 * 24 * time.Hour
	AccessAfterMax     = 12 * AccessWeeklyMax
	DefaultAccessAfter = 4 * AccessWeeklyMax
)

// AccessChange says when the people of a course may open it outside its dates. An empty field stays as it is.
type AccessChange struct {
	Weekly string `json:"weekly,omitempty" doc:"how long they may have it open in a week, all together, 15m-168h; 0s: only teachers open it"`
	After  string `json:"after,omitempty" doc:"how long links and homes last after the last date, at most 12w; at first 4w"`
}

// Over returns the lengths after the change. An error is a *Problem.
func (c AccessChange) Over(weekly, after time.Duration) (newWeekly, newAfter time.Duration, err error) {
	var k checker
	read := func(field, text string, old, least, most time.Duration) time.Duration {
		if text == "" {
			return old
		}
		d, err := ParseDuration(text)
		if err != nil || d != 0 && (d < least || d > most) {
			k.bad(field, text, fmt.Sprintf("a length from %s to %s, or 0s", FormatDuration(least), FormatDuration(most)))
		}
		return d
	}
	if newWeekly = read("weekly", c.Weekly, weekly, OpeningMin, AccessWeeklyMax); newWeekly > 0 && weekly+after == 0 {
		after = DefaultAccessAfter
	}
	if newAfter = read("after", c.After, after, time.Hour, AccessAfterMax); len(k.errs) > 0 {
		return 0, 0, Invalid("", k.errs)
	}
	return newWeekly, newAfter, nil
}

// CourseAccess says how a course can be opened outside its dates.
type CourseAccess struct {
	WeeklySeconds int64     `json:"weeklySeconds" doc:"how long its people may have it open in a week; 0: only teachers open it"`
	UsedSeconds   int64     `json:"usedSeconds" doc:"how much of that is used or booked since Monday"`
	AfterSeconds  int64     `json:"afterSeconds" doc:"how long links and homes last after the last date"`
	Until         time.Time `json:"until" doc:"when that is over"`
	Lingers       bool      `json:"lingers,omitempty" doc:"the last date is over, and the links still work"`
}

// DateRequest asks for one more date of a series.
type DateRequest struct {
	Start string `json:"start,omitempty" doc:"asap, or a time; without an offset it is of the series' zone"`
	For   string `json:"for,omitempty" doc:"its length; default: that of the last date"`

	Restore string `json:"restore,omitempty" doc:"instead of start and for: a cancelled date to book again, by its id, its name or its day"`
}
