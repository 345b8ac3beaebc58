package slurm

import "strings"

// job_submit.lua marks a job that asks for no time limit with one of these, in its AdminComment.
const (
	// OpenPrefix begins OpenMark.
	OpenPrefix = "no time limit; "
	// OpenMark is for a job whose limit follows the end of its workers.
	OpenMark = OpenPrefix + "vcn has set %d minutes"
	// SlotMark is for a job that was submitted without the policy extraFor.
	SlotMark = "runs until the slot ends"
)

// MarksNoLimit reports whether an AdminComment is that of a job which has asked for no time limit.
func MarksNoLimit(comment string) bool {
	return strings.HasPrefix(comment, OpenPrefix) || strings.HasPrefix(comment, SlotMark)
}
