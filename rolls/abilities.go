package rolls

import (
	"fmt"
	"slices"

	"vcn/rolls/guestapi"
)

// Abilities returns the commands of vcn-guest that the recipe's nodes have, each once.
func (r Recipe) Abilities() (all []guestapi.Ability) {
	r.each(func(_ *Roll, a Apply) { all = append(all, a.Abilities...) })
	slices.Sort(all)
	return slices.Compact(all)
}

// HasAbility reports whether rolls that are named as name@version give all nodes an ability.
func (c *Catalog) HasAbility(ids []string, ability guestapi.Ability) bool {
	return slices.ContainsFunc(c.rollsByID(ids), func(r *Roll) bool { return slices.Contains(r.Apply[AnyAppliance].Abilities, ability) })
}

// abilityLinks returns the paths that abilities take in an image, each with the first roll that declares it.
func (r Recipe) abilityLinks() (links []File) {
	r.each(func(roll *Roll, a Apply) {
		for _, ability := range a.Abilities {
			if !slices.ContainsFunc(links, func(f File) bool { return f.Path == ability.Path() }) {
				links = append(links, File{FileSpec: FileSpec{Path: ability.Path()}, Roll: roll})
			}
		}
	})
	return links
}

func (c *checker) abilities(field string, abilities []guestapi.Ability) {
	c.length(field, len(abilities))
	for i, ability := range abilities {
		if !slices.Contains(guestapi.Abilities(), ability) {
			c.bad(fmt.Sprintf("%s[%d]", field, i), string(ability), fmt.Sprint("one of ", guestapi.Abilities()))
		}
	}
}
