package model

// Bounds of the use of jobs. The figures come from guests, so what is beyond these bounds is dropped, and stays in the
// rest of its cluster's cost.
const (
	// JobUseDays is how many days before today a figure is still taken.
	JobUseDays = 31
	// JobUseFiguresMax bounds the figures of one JobUse.
	JobUseFiguresMax = 2200
	// JobUseMetersMax bounds the meters of one cluster and day.
	JobUseMetersMax = 8
	// JobUseMonthMax bounds the figures of one project and month.
	JobUseMonthMax = 20_000
	// JobSecondsMax bounds each amount of a figure, so that those of a month can be summed.
	JobSecondsMax = 1 << 48
	// JobSharesMax bounds the people who are named in a summed month of one project.
	JobSharesMax = 2000
)

// JobUse is what the jobs of a cluster have held, as its frontend counts it.
type JobUse struct {
	Reservation string
	// Meter identifies the count. The figures of one meter only grow, and those of different meters add up.
	Meter   int64
	Figures []JobFigure
}

// JobFigure is what the jobs of one account have held in one day.
type JobFigure struct {
	Day int // since 1970, in UTC
	UID int
	JobSeconds
}

// JobSeconds is resources multiplied by the seconds for which jobs have held them.
type JobSeconds struct {
	Cores, MemoryMiB int64
	Devices          map[string]int64 `json:",omitempty"` // by pool
}
