package jobqueue

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"vcn/internal/hostlist"
	"vcn/internal/lazyregexp"
)

const (
	// ComponentsMax bounds the components of a heterogeneous job.
	ComponentsMax = 16
	// needBytesMax bounds the text of a need, which is stored in the replicated state.
	needBytesMax = 4096
	// componentSeparator stands between the components of a heterogeneous job.
	componentSeparator = " + "
)

// Need is what one job needs. Needs are compared with ==, so lists are kept as text.
type Need struct {
	Workers int
	// Cores, MemoryMiB and GPUs are of each of its workers. No cores mean the whole worker.
	Cores, MemoryMiB, GPUs int
	Seconds                int    // its time limit; 0: it has none
	Pool                   string // of its GPUs; empty: any
	// On is a host list of the only workers that may run the job, whether they exist or not. If it is empty, all may.
	On string `json:",omitempty"`
	// With is a host list of workers that must be among those of the job.
	With string `json:",omitempty"`
	// Others has the further components of a heterogeneous job. Use Heterogeneous and Components.
	Others string `json:",omitempty"`
}

// Jobs is a number of jobs with the same need.
type Jobs struct {
	Count int
	Need
}

// Heterogeneous returns the need of a job whose components start together, each on workers of its own.
// There must be at least one component.
func Heterogeneous(components []Need) Need {
	var others []string
	for _, c := range components[1:] {
		others = append(others, c.Line())
	}
	need := components[0]
	need.Others = strings.Join(others, componentSeparator)
	return need
}

// Components returns the components of a heterogeneous job. An ordinary job has one.
func (n Need) Components() []Need {
	others := n.Others
	n.Others = ""
	components := []Need{n}
	if others == "" {
		return components
	}
	for text := range strings.SplitSeq(others, componentSeparator) {
		c, _ := parseComponent(text) // Heterogeneous has written it
		components = append(components, c)
	}
	return components
}

// AllWorkers returns the number of workers of all components.
func (n Need) AllWorkers() (workers int) {
	for _, c := range n.Components() {
		workers += c.Workers
	}
	return workers
}

// Line returns the text that ParseNeed reads.
func (n Need) Line() string {
	text := fmt.Sprint(n.Workers, n.Cores, n.MemoryMiB, n.GPUs, n.Seconds)
	if n.Pool != "" {
		text += " " + n.Pool
	}
	if n.On != "" {
		text += " on=" + n.On
	}
	if n.With != "" {
		text += " with=" + n.With
	}
	if n.Others != "" {
		text += componentSeparator + n.Others
	}
	return text
}

// ParseNeed reads "WORKERS CORES MIB GPUS SECONDS [POOL] [on=LIST] [with=LIST]", or several of them with " + " between.
func ParseNeed(text string) (need Need, ok bool) {
	texts := strings.Split(text, componentSeparator)
	if len(text) > needBytesMax || len(texts) > ComponentsMax {
		return Need{}, false
	}
	components := make([]Need, len(texts))
	for i := range texts {
		if components[i], ok = parseComponent(texts[i]); !ok {
			return Need{}, false
		}
	}
	return Heterogeneous(components), true
}

var rePool = lazyregexp.New(`^[a-z][a-z0-9_-]{0,39}$`)

func parseComponent(text string) (n Need, ok bool) {
	numbers := []*int{&n.Workers, &n.Cores, &n.MemoryMiB, &n.GPUs, &n.Seconds}
	fields := strings.Fields(text)
	if len(fields) < len(numbers) {
		return n, false
	}
	for i, to := range numbers {
		if *to, ok = parseNumber(fields[i]); !ok {
			return n, false
		}
	}
	for i, field := range fields[len(numbers):] {
		switch key, list, _ := strings.Cut(field, "="); {
		case i == 0 && rePool.MatchString(field):
			n.Pool = field
		case key == "on" && isHostList(list):
			n.On = list
		case key == "with" && isHostList(list):
			n.With = list
		default:
			return n, false
		}
	}
	return n, n.Workers > 0
}

func parseNumber(text string) (int, bool) {
	n, err := strconv.ParseUint(text, 10, 64)
	return int(min(n, numberMax)), err == nil
}

func isHostList(list string) bool {
	names, err := hostlist.Expand(list, namesMax)
	return err == nil && len(names) > 0 && !slices.Contains(names, "")
}
