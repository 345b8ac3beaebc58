package control

import (
	"context"
	"slices"
	"time"

	"vcn/api"
	"vcn/rolls"
)

// rollSizesMax bounds how long a list of rolls waits for what added ones take. The first one after
// new package lists takes some seconds.
const rollSizesMax = 10 * time.Second

// appliances are those of which people are told what a roll adds to their images.
var appliances = []string{rolls.ApplianceFrontend, rolls.ApplianceWorker}

// weighing collects added rolls, of which nobody has measured what they add to images. Each has two
// recipes for an appliance: one with it, and then the same without it.
type weighing struct {
	recipes []rolls.Recipe
	of      []int // for each two recipes the roll's place in the list
}

// add adds a roll. catalog has the rolls that it requires.
func (w *weighing) add(catalog *rolls.Catalog, r *rolls.Roll, system rolls.System, place int) {
	for _, appliance := range appliances {
		with, err := catalog.Resolve([]string{r.ID()}, appliance)
		if err != nil { // it requires a roll that is gone
			continue
		}
		with = with.On(system)
		without := with
		without.Rolls = slices.DeleteFunc(slices.Clone(with.Rolls), func(other *rolls.Roll) bool { return other.Name == r.Name })
		w.recipes = append(w.recipes, with, without)
		w.of = append(w.of, place)
	}
}

// measured returns what a built-in roll adds to images and boots.
func measured(r *rolls.Roll) (out []api.RollSize) {
	for _, appliance := range appliances {
		if c, ok := rolls.MeasuredCost(r.ID(), appliance); ok {
			out = append(out, api.RollSize{Appliance: appliance, Size: api.Quantity(c.Bytes), SizeBytes: c.Bytes, BootSeconds: c.BootSeconds})
		}
	}
	return out
}

// weigh fills in what the packages of added rolls take, if this host can tell.
func (c *Control) weigh(ctx context.Context, w weighing, list []api.Roll) {
	if c.cfg.Sizes == nil || len(w.recipes) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, rollSizesMax)
	defer cancel()
	sizes, err := c.cfg.Sizes(ctx, w.recipes)
	if err != nil {
		c.cfg.Log.Info("it is not known what added rolls add to images", "err", err)
		return
	}
	for i, place := range w.of {
		adds := max(sizes[2*i]-sizes[2*i+1], 0)
		list[place].Adds = append(list[place].Adds, api.RollSize{Appliance: w.recipes[2*i].Appliance, Size: api.Quantity(adds), SizeBytes: adds})
	}
}
