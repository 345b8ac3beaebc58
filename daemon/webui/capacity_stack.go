package webui

import (
	"math"
	"slices"
	"strconv"
)

const (
	// stackHigh is the height of the box of a stack's paths. pages/shared/capacity.html has it, too.
	stackHigh = 1000
	// A label needs this part of the width and the height, in percent.
	labelWidthMin, labelHeightMin = 6, 6
	// edgeWide is the width of the handle at a shape's end, in columns. A shape has one if it is thrice as wide.
	edgeWide = 7
)

// stack puts amounts on each other, in columns of equal width.
type stack struct {
	heights []float64
	total   float64 // the amount at the top
}

func newStack(columns int, total float64) *stack {
	return &stack{make([]float64, columns), math.Max(total, 1)}
}

// stacked is a shape in a stack.
type stacked struct {
	Path  string
	Label *cell // the largest rectangle in it, in percent; nil if no text fits
	Edge  *cell // at its end, in the units of the path; it may be nil
}

// stackRun is neighbouring columns in which a shape has the same bottom and top. As in SVG, y grows downwards.
type stackRun struct{ left, right, bottom, top int }

// put puts amounts on the columns from first on, and returns where they lie.
func (s *stack) put(first int, amounts []float64) (runs []stackRun) {
	y := func(height float64) int { return stackHigh - int(math.Round(stackHigh*min(height/s.total, 1))) }
	for i, amount := range amounts {
		x := first + i
		r := stackRun{x, x + 1, y(s.heights[x]), y(s.heights[x] + amount)}
		s.heights[x] += amount
		if last := len(runs) - 1; last >= 0 && runs[last].bottom == r.bottom && runs[last].top == r.top {
			runs[last].right = r.right
		} else {
			runs = append(runs, r)
		}
	}
	return runs
}

// add does what put does, and returns the shape.
func (s *stack) add(first int, amounts []float64) stacked {
	runs := s.put(first, amounts)
	out := stacked{Path: outline(runs), Label: s.label(runs)}
	if len(amounts) >= 3*edgeWide {
		end := runs[len(runs)-1]
		out.Edge = &cell{X: strconv.Itoa(end.right - edgeWide), Y: strconv.Itoa(end.top), Width: strconv.Itoa(edgeWide), Height: strconv.Itoa(end.bottom - end.top)}
	}
	return out
}

// area returns the path of amounts that lie on the bottom.
func area(amounts []float64, total float64) string {
	return outline(newStack(len(amounts), total).put(0, amounts))
}

// outline returns the path around runs. It leaves out those without height.
func outline(runs []stackRun) string {
	var path []byte
	to := func(command byte, n int) { path = strconv.AppendInt(append(path, command), int64(n), 10) }
	for len(runs) > 0 {
		end := slices.IndexFunc(runs, func(r stackRun) bool { return r.top == r.bottom })
		if end < 0 {
			end = len(runs)
		}
		part := runs[:end]
		if runs = runs[min(end+1, len(runs)):]; len(part) == 0 {
			continue
		}
		to('M', part[0].left)
		to(' ', part[0].top)
		for i, r := range part[1:] {
			if r.top != part[i].top {
				to('H', r.left)
				to('V', r.top)
			}
		}
		to('H', part[end-1].right)
		to('V', part[end-1].bottom)
		for i := end - 2; i >= 0; i-- {
			if part[i].bottom != part[i+1].bottom {
				to('H', part[i].right)
				to('V', part[i].bottom)
			}
		}
		to('H', part[0].left)
		path = append(path, 'Z')
	}
	return string(path)
}

// label returns the largest rectangle within runs that has room for a line of text.
func (s *stack) label(runs []stackRun) *cell {
	var best stackRun
	size := func(r stackRun) int { return (r.right - r.left) * (r.bottom - r.top) }
	for i, within := range runs {
		for _, r := range runs[i:] {
			within = stackRun{within.left, r.right, min(within.bottom, r.bottom), max(within.top, r.top)}
			if 100*(within.bottom-within.top) < labelHeightMin*stackHigh {
				break
			}
			if 100*(within.right-within.left) >= labelWidthMin*len(s.heights) && size(within) > size(best) {
				best = within
			}
		}
	}
	if size(best) == 0 {
		return nil
	}
	across := func(n int) string { return percent(100 * float64(n) / float64(len(s.heights))) }
	down := func(n int) string { return percent(100 * float64(n) / stackHigh) }
	return &cell{X: across(best.left), Y: down(best.top), Width: across(best.right - best.left), Height: down(best.bottom - best.top)}
}

// columnSpan is an amount between two positions, which count columns.
type columnSpan struct{ from, until, amount float64 }

// rounded returns the span in whole columns, of which it covers at least one.
func (s columnSpan) rounded(columns int) columnSpan {
	from := min(math.Round(s.from), float64(columns-1))
	return columnSpan{from, max(math.Round(s.until), from+1), s.amount}
}

// sumSpans returns the average of the spans' sum in each column, from the first column that one of them meets.
func sumSpans(spans []columnSpan) (first int, amounts []float64) {
	if len(spans) == 0 {
		return 0, nil
	}
	first, end := math.MaxInt, 0
	for _, s := range spans {
		first, end = min(first, int(s.from)), max(end, int(math.Ceil(s.until)))
	}
	amounts = make([]float64, end-first)
	for _, s := range spans {
		for x := int(s.from); float64(x) < s.until; x++ {
			amounts[x-first] += s.amount * (min(s.until, float64(x+1)) - max(s.from, float64(x)))
		}
	}
	return first, amounts
}
