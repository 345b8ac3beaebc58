package rolls

import (
	"errors"
	"fmt"
	"slices"
	"text/template/parse"

	"vcn/internal/lazyregexp"
)

// Hosts render templates. Those of a project's roll may not keep a host busy, whoever wrote them:
// they loop over lists of the cluster at most rangesMax deep, nest callsMax calls, and build no text
// from text they have built. So their work is bounded by the sizes of template and cluster.
const (
	rangesMax = 2
	callsMax  = 2
)

var (
	// plainCalls return what is as short as what they get. growingCalls make more of it, and listCalls
	// read a whole list of the cluster; both count as calls in each other.
	plainCalls = []string{"ip", "prefix", "network", "trim", "add", "sub", "mul", "div", "min", "max", "secret", "secretNode", "secretUser",
		"and", "or", "not", "eq", "ne", "lt", "le", "gt", "ge", "index", "len"}
	growingCalls = []string{"upper", "lower", "hex", "base64"}
	listCalls    = []string{"join", "names", "hostlist"}

	// subTemplate finds templates within templates, which could call each other for ever.
	subTemplate = lazyregexp.New(`\{\{-?\s*(define|block|template)\b`)
)

// Bounded checks that the templates of a roll have bounded work. The errors are *FieldError.
func (r *Roll) Bounded() error {
	var errs []error
	check := func(field, text string, ranges int) {
		t, err := parseTemplate("t", text)
		if err != nil {
			return // validate says so
		}
		why := ""
		if subTemplate.MatchString(text) {
			why = "no templates within a template"
		} else if t.Tree != nil {
			why = unbounded(t.Tree.Root, ranges)
		}
		if why != "" {
			errs = append(errs, &FieldError{Roll: r.Name, Field: field, Want: "in a project's roll: " + why})
		}
	}
	for _, a := range r.Appliances() {
		apply := r.Apply[a]
		for i, f := range apply.Seed {
			ranges := rangesMax
			if f.ForEach != "" {
				ranges--
			}
			check(fmt.Sprintf("apply.%s.seed[%d].source", a, i), string(r.Files[f.Source]), ranges)
		}
		for name, commands := range map[string][]string{"ready": apply.Ready, "reload": apply.Reload} {
			for i, text := range commands {
				check(fmt.Sprintf("apply.%s.%s[%d]", a, name, i), text, rangesMax)
			}
		}
	}
	return errors.Join(errs...)
}

// unbounded says what a part of a template must not do; ranges is how much deeper it may loop.
func unbounded(n parse.Node, ranges int) string {
	switch n := n.(type) {
	case *parse.ListNode:
		if n != nil {
			for _, m := range n.Nodes {
				if why := unbounded(m, ranges); why != "" {
					return why
				}
			}
		}
	case *parse.TextNode, *parse.CommentNode, *parse.BreakNode, *parse.ContinueNode:
	case *parse.ActionNode:
		return unboundedPipe(n.Pipe, ranges, false)
	case *parse.IfNode:
		return unboundedBranch(&n.BranchNode, ranges, ranges, false)
	case *parse.WithNode:
		return unboundedBranch(&n.BranchNode, ranges, ranges, true)
	case *parse.RangeNode:
		if ranges == 0 {
			return fmt.Sprintf("range at most %d deep, with forEach %d", rangesMax, rangesMax-1)
		}
		return unboundedBranch(&n.BranchNode, ranges, ranges-1, true)
	default:
		return "none of " + n.String()
	}
	return ""
}

func unboundedBranch(b *parse.BranchNode, ranges, inside int, declares bool) string {
	if why := unboundedPipe(b.Pipe, ranges, declares); why != "" {
		return why
	}
	if why := unbounded(b.List, inside); why != "" {
		return why
	}
	return unbounded(b.ElseList, ranges)
}

// unboundedPipe checks a pipeline. Only range and with may name values, and only those of the cluster.
func unboundedPipe(p *parse.PipeNode, ranges int, declares bool) string {
	calls := unboundedCalls(p, ranges)
	switch {
	case len(p.Decl) > 0 && (!declares || p.IsAssign || calls.depth > 0):
		return "no variables but those of range and with, for values of the cluster"
	case calls.why != "":
		return calls.why
	case calls.depth > callsMax:
		return fmt.Sprintf("at most %d calls in each other", callsMax)
	}
	return ""
}

type calls struct {
	depth int
	why   string
}

// unboundedCalls counts how many calls are in each other. Each stage of a pipeline takes the one before.
func unboundedCalls(n parse.Node, ranges int) (out calls) {
	switch n := n.(type) {
	case *parse.PipeNode:
		for _, c := range n.Cmds {
			in := unboundedCalls(c, ranges)
			out.depth += in.depth
			if out.why == "" {
				out.why = in.why
			}
		}
	case *parse.CommandNode:
		for _, a := range n.Args {
			in := unboundedCalls(a, ranges)
			out.depth = max(out.depth, in.depth)
			if out.why == "" {
				out.why = in.why
			}
		}
		id, ok := n.Args[0].(*parse.IdentifierNode)
		if !ok {
			return out
		}
		switch list := slices.Contains(listCalls, id.Ident); {
		case list && ranges == 0:
			out.why = id.Ident + " not in the innermost range"
		case list || slices.Contains(growingCalls, id.Ident):
			out.depth++
		case !slices.Contains(plainCalls, id.Ident):
			out.why = "no " + id.Ident
		}
	case *parse.ChainNode:
		return unboundedCalls(n.Node, ranges)
	}
	return out
}
