package webui

import (
	"fmt"
	"slices"
	"testing"

	"vcn/api"
)

func TestShapesFollowWhatLiesBelowThem(t *testing.T) {
	s := newStack(4, 10)
	for _, x := range []struct {
		name    string
		first   int
		amounts []float64
		want    string
	}{
		{"on the bottom", 0, []float64{2, 2}, "M0 800H2V1000H0Z"},
		{"over its end", 1, []float64{3, 3}, "M1 500H2V700H3V1000H2V800H1Z"},
		{"with a gap", 0, []float64{1, 0, 0, 1}, "M0 700H1V800H0ZM3 900H4V1000H3Z"},
		{"beyond the top", 1, []float64{9}, "M1 0H2V500H1Z"},
	} {
		if got := s.add(x.first, x.amounts).Path; got != x.want {
			t.Errorf("%s: the path is %s, want %s", x.name, got, x.want)
		}
	}
}

func TestAPartOfAColumnCountsWithItsAverage(t *testing.T) {
	first, amounts := sumSpans([]columnSpan{{2.5, 4, 8}, {3, 4.25, 4}})
	if want := []float64{4, 12, 1}; first != 2 || !slices.Equal(amounts, want) {
		t.Errorf("the columns from %d have %v, want %v from 2", first, amounts, want)
	}
}

func TestNoTwoOfTheLargestProjectsShareAColour(t *testing.T) {
	var all []api.Project
	var largest []string
	for i := range 200 {
		all = append(all, api.Project{Name: fmt.Sprintf("p%03d", i)})
		if i%projectColours == 3 { // all prefer one colour
			largest = append(largest, all[i].Name)
		}
	}
	colours, seen := coloursOf(largest, all), map[int]bool{}
	for i, name := range largest {
		if isFurther := i >= projectColours; isFurther != (colours[name] == projectColours) || !isFurther && seen[colours[name]] {
			t.Errorf("project %d has the colour %d", i, colours[name])
		}
		seen[colours[name]] = true
	}
}
