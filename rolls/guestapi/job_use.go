package guestapi

// JobUse is what the jobs of a cluster have held, by day and account. "job-history use" prints it as JSON.
//
// Its figures are sums that only grow. So a reader that has missed an answer, or gets one twice, still has the right sums.
type JobUse struct {
	// Meter identifies the count. A frontend that has lost its figures begins another count at zero.
	Meter   int64       `json:"meter"`
	Figures []UseFigure `json:"figures"` // the latest day first
}

// Bounds of a JobUse.
const (
	JobUseDays       = 31   // before today
	JobUseFiguresMax = 2200 // two days of the most accounts that a cluster can have
)

// UseFigure is what the jobs of one account have held in one day.
type UseFigure struct {
	Day              int              `json:"day"` // since 1970, in UTC
	UID              int              `json:"uid"` // a removed account has no name in the guest
	CPUSeconds       int64            `json:"cpu"`
	MemoryMiBSeconds int64            `json:"memory"`
	GPUSeconds       map[string]int64 `json:"gpu,omitempty"` // by pool
}
