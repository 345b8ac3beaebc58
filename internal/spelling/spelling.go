package spelling

import (
	"strings"

	"github.com/hbollon/go-edlib"
)

// bytesMax limits how much of a word is compared, because the work grows with the product of both lengths.
const bytesMax = 255

// Distance returns how many characters must be added, removed, replaced or swapped with their neighbour to turn a into b.
func Distance(a, b string) int {
	return edlib.OSADamerauLevenshteinDistance(a[:min(len(a), bytesMax)], b[:min(len(b), bytesMax)])
}

// Nearest returns the first of the known names that is closest to a name, or "" if none is close. Case does not count.
func Nearest(name string, known []string) string {
	best, bestDistance := "", min(len(name)/4, 3)+1
	name = strings.ToLower(name)
	for _, k := range known {
		if d := Distance(name, strings.ToLower(k)); d < bestDistance {
			best, bestDistance = k, d
		}
	}
	return best
}
