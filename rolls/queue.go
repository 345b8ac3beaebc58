package rolls

import (
	"slices"
	"strings"

	"vcn/rolls/guestapi"
)

// TellsQueue reports whether workers can follow the queue of a frontend of this recipe.
func (r Recipe) TellsQueue() bool {
	files := r.Files()
	return slices.ContainsFunc(files, func(f File) bool { return strings.HasPrefix(f.Path, guestapi.QueueHooks) }) &&
		slices.ContainsFunc(files, func(f File) bool { return f.Path == guestapi.QueueProgram })
}

// withoutExtras returns the data of the cluster without its extra workers. They come and go, so no ready command may
// wait for them.
func (d Data) withoutExtras() Data {
	extra := func(n Node) bool { return n.Extra }
	if slices.ContainsFunc(d.Workers, extra) {
		d.Nodes, d.Workers = slices.DeleteFunc(slices.Clone(d.Nodes), extra), slices.DeleteFunc(slices.Clone(d.Workers), extra)
		d.Groups = groups(d.Workers)
	}
	return d
}
