package slurmconf

import (
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"vcn/rolls/guest/node"
)

const (
	includeDepthMax = 8
	namesMax        = 1 << 16
	byteOrderMark   = "\ufeff"
)

// The keys that begin a record. All settings of such a line belong to that record.
const (
	partitionKey = "PartitionName"
	nodeKey      = "NodeName"
	nodeSetKey   = "NodeSet"
	downNodesKey = "DownNodes"
)

// setting is one Key=value. A value keeps its quotes.
type setting struct{ key, value string }

// is compares the key as Slurm does, without regard to case.
func (s setting) is(keys ...string) bool {
	return slices.ContainsFunc(keys, func(key string) bool { return strings.EqualFold(s.key, key) })
}

// entry is a record, such as a partition, or one global setting. It is never empty.
type entry []setting

func (e entry) isRecord() bool { return e[0].is(partitionKey, nodeKey, nodeSetKey, downNodesKey) }

// name returns the first value, such as the name of a partition.
func (e entry) name() string { return strings.Trim(e[0].value, `"`) }

// get returns a value without its quotes, or "" if the key is missing.
func (e entry) get(key string) string {
	for _, s := range slices.Backward(e) {
		if s.is(key) {
			return strings.Trim(s.value, `"`)
		}
	}
	return ""
}

// with returns a copy in which the given settings replace those with the same keys.
func (e entry) with(settings ...setting) entry {
	e = slices.Clone(e)
	for _, s := range settings {
		if i := slices.IndexFunc(e, func(old setting) bool { return old.is(s.key) }); i >= 0 {
			e[i].value = s.value
		} else {
			e = append(e, s)
		}
	}
	return e
}

// without returns a copy that lacks the given keys.
func (e entry) without(keys ...string) entry {
	return slices.DeleteFunc(slices.Clone(e), func(s setting) bool { return s.is(keys...) })
}

func (e entry) String() string {
	words := make([]string, len(e))
	for i, s := range e {
		words[i] = s.key + "=" + s.value
	}
	return strings.Join(words, " ")
}

// format returns the text of a file that has the entries.
func format(entries []entry) string {
	var text strings.Builder
	for _, e := range entries {
		fmt.Fprintln(&text, e)
	}
	return text.String()
}

// parser reads files in the syntax of slurm.conf.
type parser struct {
	node    node.Node
	setting *regexp.Regexp
	comment *regexp.Regexp
	// texts, unless it is nil, gets the text of each file that is read.
	texts map[string]string
}

func newParser(n node.Node) parser {
	return parser{node: n, setting: regexp.MustCompile(`^(\w+)\s*=\s*("[^"]*"|\S*)\s*`), comment: regexp.MustCompile(`(^|[^\\])#.*`)}
}

// readFile returns the entries of a file and of the files that it includes. It skips vcn's own includes.
func (p parser) readFile(name string, depth int) ([]entry, error) {
	if slices.Contains([]string{MergedFile, NodesFile, slotFile}, name) {
		return nil, nil
	}
	if depth > includeDepthMax {
		return nil, fmt.Errorf("%s includes itself", name)
	}
	text, err := os.ReadFile(p.node.Path(name))
	if err != nil {
		return nil, fmt.Errorf("%s: %s", name, node.Reason(err))
	}
	if p.texts != nil {
		p.texts[name] = string(text)
	}
	return p.parse(name, string(text), depth)
}

// parse returns the entries of a text. After an error it returns those that precede the faulty line.
func (p parser) parse(name, text string, depth int) ([]entry, error) {
	var entries []entry
	var line string
	for i, part := range strings.Split(strings.TrimPrefix(text, byteOrderMark)+"\n", "\n") {
		part, continues := strings.CutSuffix(strings.TrimRight(p.comment.ReplaceAllString(part, "$1"), " \t\r"), `\`)
		if line += part; continues {
			continue
		}
		more, err := p.parseLine(strings.TrimSpace(line), depth)
		if err != nil {
			return entries, fmt.Errorf("%s, line %d: %w", name, i+1, err)
		}
		entries, line = append(entries, more...), ""
	}
	return entries, nil
}

func (p parser) parseLine(line string, depth int) ([]entry, error) {
	if words := strings.Fields(line); len(words) == 2 && strings.EqualFold(words[0], "include") {
		if !path.IsAbs(words[1]) {
			words[1] = path.Join(dir, words[1])
		}
		return p.readFile(words[1], depth+1)
	}
	var all entry
	for line != "" {
		match := p.setting.FindStringSubmatch(line)
		if match == nil {
			return nil, fmt.Errorf("%.40q: want Key=value", line)
		}
		all, line = append(all, setting{match[1], match[2]}), line[len(match[0]):]
	}
	if len(all) > 0 && all.isRecord() {
		return []entry{all}, nil
	}
	var globals []entry
	for _, s := range all {
		globals = append(globals, entry{s})
	}
	return globals, nil
}

// expand returns the names of a list such as "compute-[0-3,7],gpu-1".
func expand(list string) ([]string, error) {
	malformed := fmt.Errorf("%.40q: want at most %d names, as in compute-[0-3],gpu-1", list, namesMax)
	var names []string
	for rest := list; rest != ""; {
		end := strings.IndexAny(rest+",", "[,")
		prefix := rest[:end]
		if !strings.HasPrefix(rest[end:], "[") {
			names, rest = append(names, prefix), strings.TrimPrefix(rest[end:], ",")
			continue
		}
		ranges, after, closed := strings.Cut(rest[end+1:], "]")
		if !closed || after != "" && after[0] != ',' {
			return nil, malformed
		}
		for span := range strings.SplitSeq(ranges, ",") {
			from, to, isRange := strings.Cut(span, "-")
			if !isRange {
				to = from
			}
			first, firstErr := strconv.Atoi(from)
			last, lastErr := strconv.Atoi(to)
			if firstErr != nil || lastErr != nil || last < first || last-first > namesMax-len(names) {
				return nil, malformed
			}
			for i := range last - first + 1 {
				names = append(names, fmt.Sprintf("%s%0*d", prefix, len(from), first+i))
			}
		}
		rest = strings.TrimPrefix(after, ",")
	}
	return names, nil
}
