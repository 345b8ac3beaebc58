package cli

import "testing"

func TestRollsAndProjectsAreCompleted(t *testing.T) {
	h := classroom(t, nil)
	h.says(t, "__complete reserve mine --rolls slurm,ju", 0, "slurm,jupyter\n")
	h.says(t, "__complete reserve mine --project st", 0, "studio\n")
	h.says(t, "__complete show lab --project st", 0, "studio\n")
}
