package breadth

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

const (
	everydayTimeMax = 100 * time.Millisecond
	// Growth is judged only above noticeableTime, and only beyond a factor of growthSlack. Larger tables miss the
	// processor's caches more often, so even linear work grows a little faster than its input.
	noticeableTime = 10 * time.Millisecond
	growthSlack    = 2
)

// row has the timings of a step on both sites.
type row struct {
	rowKey
	small, large timing
}

func compare(small, large map[rowKey]timing) (rows []row) {
	for key, l := range large {
		if s, ok := small[key]; ok {
			rows = append(rows, row{key, s, l})
		}
	}
	slices.SortFunc(rows, func(a, b row) int { return cmp.Compare(b.large.cpu, a.large.cpu) })
	return rows
}

func (r row) growth() float64 { return float64(r.large.cpu) / float64(max(r.small.cpu, 1)) }

func (r row) answerGrowth() float64 {
	return max(1, float64(r.large.bytes)/float64(max(r.small.bytes, 1)))
}

func (r row) outgrows(factor float64) bool {
	return r.large.cpu > noticeableTime && r.growth() > growthSlack*factor
}

func (r row) isRare() bool {
	return slices.ContainsFunc(rare, func(prefix string) bool { return strings.HasPrefix(r.line, prefix) })
}

// verdicts are the ways in which a row can miss the goal.
var verdicts = []struct {
	name    string
	applies func(row) bool
}{
	{"slow", func(r row) bool { return r.large.cpu > everydayTimeMax && !r.isRare() }},
	{"outgrows-answer", func(r row) bool { return r.outgrows(r.answerGrowth()) }},
	{"outgrows-site", func(r row) bool { return r.outgrows(max(largeScale, r.answerGrowth())) }},
}

func printRows(w io.Writer, rows []row) {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintf(table, "server ms\tat %d times\tanswer kB\tat %[1]d times\tvcnctl ms\tat %[1]d times\tby\t  step\n", largeScale)
	for _, r := range rows {
		client := "\t"
		if r.large.client > 0 {
			client = fmt.Sprintf("%.1f\t%.1f", ms(r.small.client), ms(r.large.client))
		}
		fmt.Fprintf(table, "%.1f\t%.1f\t%.1f\t%.1f\t%s\t%s\t  %.70s", ms(r.small.cpu), ms(r.large.cpu),
			float64(r.small.bytes)/1e3, float64(r.large.bytes)/1e3, client, r.by, r.line)
		for _, v := range verdicts {
			if v.applies(r) {
				fmt.Fprintf(table, " [%s]", v.name)
			}
		}
		fmt.Fprintln(table)
	}
	table.Flush()
}

func ms(d time.Duration) float64 { return d.Seconds() * 1000 }
