package rolls

import (
	_ "embed"
	"fmt"
	"strings"
	"sync"
)

//go:embed sizes.txt
var sizesText string

// Cost is the size and boot time that a roll adds to a node, beside the rolls that it requires.
type Cost struct {
	Bytes       int64 // of the image
	BootSeconds *int  // of an emulated processor, until the node is first ready; nil if not measured
}

var costs = sync.OnceValue(func() map[string]map[string]Cost {
	all := map[string]map[string]Cost{}
	for line := range strings.Lines(sizesText) {
		var id string
		var frontend, worker Cost
		if strings.HasPrefix(line, "#") {
			continue
		}
		figures := []any{&id, &frontend.Bytes, &worker.Bytes}
		if len(strings.Fields(line)) > len(figures) {
			frontend.BootSeconds, worker.BootSeconds = new(int), new(int)
			figures = append(figures, frontend.BootSeconds, worker.BootSeconds)
		}
		if _, err := fmt.Sscan(line, figures...); err != nil {
			panic(fmt.Sprintf("rolls: sizes.txt: %q: %v", line, err))
		}
		frontend.Bytes, worker.Bytes = frontend.Bytes<<20, worker.Bytes<<20
		all[id] = map[string]Cost{ApplianceFrontend: frontend, ApplianceWorker: worker}
	}
	return all
})

// MeasuredCost returns what a built-in roll, such as slurm@1.2, adds to a frontend or a worker. ok is
// false for rolls that were not measured: those of every cluster, and older versions.
func MeasuredCost(id, appliance string) (c Cost, ok bool) {
	c, ok = costs()[id][appliance]
	return c, ok
}
