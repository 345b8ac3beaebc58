package api

import "time"

// FromNow stands for all dates of a series that are not over, where a change names its first date.
const FromNow = "now"

// CourseDatesListed is how many dates each course has in a list of courses.
const CourseDatesListed = 8

// Course is a series, or a reservation outside any series, at a glance. Unlike a [Series], it does
// not repeat the accounts for each date.
type Course struct {
	ID      string       `json:"id" doc:"of the series, or of the reservation"`
	Name    string       `json:"name"`
	Title   string       `json:"title,omitempty" doc:"what people call it"`
	Project string       `json:"project"`
	Repeat  string       `json:"repeat,omitempty" doc:"the recurrence rule of a series of dates"`
	Each    bool         `json:"each,omitempty" doc:"each person has a cluster, and these stand for the dates"`
	Total   int          `json:"total" doc:"how many dates it has"`
	Left    int          `json:"left" doc:"how many of them are neither over nor ending"`
	People  int          `json:"people" doc:"how many accounts and one-time codes the current date has; with each, how many clusters are left"`
	Account string       `json:"account,omitempty" doc:"the caller's own account on the current date, or else one that is no other person's"`
	Current Reservation  `json:"current" doc:"the date that runs, or else the next one, or else the last one. In a list it is without accounts"`
	Dates   []CourseDate `json:"dates" doc:"the earliest first. In a list, the first 8 that are left"`
	Users   []User       `json:"users,omitempty" doc:"the accounts of all dates that are left, each once; not in a list"`

	OnSomeDates []string `json:"onSomeDates,omitempty" doc:"the names of those accounts that not all of these dates have"`

	OwnerName string  `json:"ownerName,omitempty" doc:"of the owner of the current date: the person's name, or the token's note"`
	Cores     int     `json:"cores,omitempty" doc:"of all nodes of the current date"`
	CoreHours float64 `json:"coreHours,omitempty" doc:"only in a list: what its dates were charged, and will be if they run to their ends"`
	Money     Money   `json:"money,omitempty" doc:"only in a list: the price of that, as decimal amounts by currency; none without prices"`

	Access  CourseAccess `json:"access,omitzero" doc:"if a data volume has its homes"`
	Opening *CourseDate  `json:"opening,omitempty" doc:"while it is open outside its dates"`
}

// CourseDate is one reservation of a course.
type CourseDate struct {
	ID       string    `json:"id"`
	Name     string    `json:"name"`
	State    State     `json:"state" enum:"waitlisted,booked,provisioning,ready,active,ending,parked,ended,failed,cancelled"`
	Message  string    `json:"message,omitempty" doc:"why, for people"`
	Start    time.Time `json:"start"`
	End      time.Time `json:"end"`
	Workers  int       `json:"workers"`
	Accounts int       `json:"accounts"`
	Account  string    `json:"account,omitempty" doc:"with each: whose cluster it is"`
}

// Left is true of a date that is neither over nor ending. Only such a date can be changed.
func (d CourseDate) Left() bool {
	return d.State != StateEnding && d.State != StateEnded && d.State != StateFailed && d.State != StateCancelled
}
