package spelling

import "strings"

// bytesMax bounds the work for a long text.
const bytesMax = 255

// Distance returns how many bytes must be added, removed, replaced or swapped with their neighbour to make b of a.
func Distance(a, b string) int {
	a, b = a[:min(len(a), bytesMax)], b[:min(len(b), bytesMax)]
	older, last, row := make([]int, len(b)+1), make([]int, len(b)+1), make([]int, len(b)+1)
	for j := range last {
		last[j] = j
	}
	for i := 1; i <= len(a); i++ {
		row[0] = i
		for j := 1; j <= len(b); j++ {
			row[j] = min(last[j], row[j-1], last[j-1]) + 1
			if a[i-1] == b[j-1] {
				row[j] = last[j-1]
			} else if i > 1 && j > 1 && a[i-2:i] == string([]byte{b[j-1], b[j-2]}) {
				row[j] = min(row[j], older[j-2]+1)
			}
		}
		older, last, row = last, row, older
	}
	return last[len(b)]
}

// Nearest returns the first of the known names that is closest to a name, or "" if none is close. Case does not count.
func Nearest(name string, known []string) string {
	best, bestDistance := "", min(len(name)/4, 3)+1
	for _, k := range known {
		if d := Distance(strings.ToLower(name), strings.ToLower(k)); d < bestDistance {
			best, bestDistance = k, d
		}
	}
	return best
}
