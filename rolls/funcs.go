package rolls

import (
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"text/template"
	"text/template/parse"
	"time"

	"vcn/internal/hostlist"
)

const seqMax = 10_000 // entries of seq

// Group is the workers of one group and shape, for templates.
type Group struct {
	Name      string
	CPUs      int
	MemoryMiB int
	DiskMiB   int         // of the node with the smallest disk
	GPUs      []PoolCount // of each node: its devices but network cards
	Topology  Topology
	Nodes     []Node
}

// ClusterInfo is what templates see as .Cluster: no secrets.
type ClusterInfo struct {
	ID, Name, Project, Subnet string
	End                       time.Time     // of its slot, on the frontend
	ExtraFor                  time.Duration // the bound of its extra workers, on the frontend; 0: none
	PatchWithin               time.Duration // the site's policy; 0: none
}

// Data is what templates see.
type Data struct {
	Cluster    ClusterInfo
	Node       Node
	Frontend   Node
	Workers    []Node // those that jobs may run on: without login and data nodes
	DataNodes  []Node
	Nodes      []Node
	Groups     []Group
	Spare      []Group // the extra workers that may still come
	Users      []User
	Gone       []string       // names of accounts that were removed
	AbsentUIDs map[string]int // of accounts that the cluster lacks, and that may have files on its volumes
	Mounts     []Mount        // data volumes
	Shares     []Share
	HomeQuota  int64    // of each account, in KiB; 0: none
	Exposed    []Ports  // of the frontend, to the public
	Kept       []Kept   // on the frontend
	KeepPaths  []string // what the owner keeps there
	NotKept    []string // the files of the image within KeepPaths
	Apps       []App    // of added rolls
	Site       Site
	OS         string // such as debian-13
	User       *User  // with forEach: user; else nil, and using it is an error
}

// plainFuncs need nothing but their arguments.
var plainFuncs = template.FuncMap{
	"ip": func(cidr string) (string, error) {
		p, err := netip.ParsePrefix(cidr)
		return p.Addr().String(), err
	},
	"prefix": func(cidr string) (int, error) {
		p, err := netip.ParsePrefix(cidr)
		return p.Bits(), err
	},
	"network": func(cidr string) (string, error) {
		p, err := netip.ParsePrefix(cidr)
		return p.Masked().String(), err
	},
	"join":  func(sep string, s []string) string { return strings.Join(s, sep) },
	"trim":  strings.TrimSpace,
	"upper": strings.ToUpper,
	"lower": strings.ToLower,
	"add":   func(a, b int) int { return a + b },
	"sub":   func(a, b int) int { return a - b },
	"mul":   func(a, b int) int { return a * b },
	"min":   func(a int, more ...int) int { return slices.Min(append(more, a)) },
	"max":   func(a int, more ...int) int { return slices.Max(append(more, a)) },
	"div": func(a, b int) (int, error) {
		if b == 0 {
			return 0, fmt.Errorf("divide by zero")
		}
		return a / b, nil
	},
	"hex":    func(s string) string { return hex.EncodeToString([]byte(s)) },
	"base64": func(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) },
	"seq":    seq,
	"names":  nodeNames,
	"hostlist": func(v any) (string, error) {
		switch v := v.(type) {
		case []string:
			return hostlist.Fold(v), nil
		case []Node:
			return hostlist.Fold(nodeNames(v)), nil
		}
		return "", fmt.Errorf("hostlist: want nodes or names, not %T", v)
	},
}

// secretFuncs stand in for Render's, so that Load can parse templates.
var secretFuncs = template.FuncMap{
	"secret":     func(string) (string, error) { return "", ErrSecret },
	"secretNode": func(string, string) (string, error) { return "", ErrSecret },
	"secretUser": func(string, string) (string, error) { return "", ErrSecret },
}

// seq returns 0 … n-1.
func seq(n int) ([]int, error) {
	if n < 0 || n > seqMax {
		return nil, fmt.Errorf("seq: %d: want 0-%d", n, seqMax)
	}
	s := make([]int, n)
	for i := range s {
		s[i] = i
	}
	return s, nil
}

func nodeNames(ns []Node) []string {
	out := make([]string, len(ns))
	for i, n := range ns {
		out[i] = n.Name
	}
	return out
}

func parseTemplate(name, text string) (*template.Template, error) {
	return template.New(name).Option("missingkey=error").Funcs(plainFuncs).Funcs(secretFuncs).Parse(text)
}

// template checks a template's syntax and the secrets that it names literally. The text is that of
// a file, or of the field itself if file is empty.
func (c *checker) template(field, file, text string, perUser bool) {
	if c.full() {
		return
	}
	t, err := parseTemplate("t", text)
	if err != nil {
		line, _, want := templateFault(err)
		if file == "" {
			c.bad(field, text, want)
		} else {
			c.errs = append(c.errs, &FieldError{Roll: c.name, Field: file, Value: lineOf(text, line), Want: atLine(want, line)})
		}
		return
	}
	for _, t := range t.Templates() {
		if t.Tree != nil {
			walkSecrets(t.Tree.Root, func(fn, ref string) {
				// secretNode and secretUser say for whom themselves.
				c.secretRef(field, ref, perUser || fn != "secret")
			})
		}
	}
}

// walkSecrets calls f for each call of a secret function with a literal name.
func walkSecrets(n parse.Node, f func(fn, ref string)) {
	switch n := n.(type) {
	case *parse.ListNode:
		if n != nil {
			for _, m := range n.Nodes {
				walkSecrets(m, f)
			}
		}
	case *parse.ActionNode:
		walkSecrets(n.Pipe, f)
	case *parse.TemplateNode:
		walkSecrets(n.Pipe, f)
	case *parse.IfNode:
		walkBranch(&n.BranchNode, f)
	case *parse.RangeNode:
		walkBranch(&n.BranchNode, f)
	case *parse.WithNode:
		walkBranch(&n.BranchNode, f)
	case *parse.PipeNode:
		if n != nil {
			for _, c := range n.Cmds {
				walkSecrets(c, f)
			}
		}
	case *parse.CommandNode:
		if id, ok := n.Args[0].(*parse.IdentifierNode); ok && secretFuncs[id.Ident] != nil && len(n.Args) > 1 {
			if s, ok := n.Args[1].(*parse.StringNode); ok {
				f(id.Ident, s.Text)
			}
		}
		for _, a := range n.Args {
			walkSecrets(a, f)
		}
	}
}

func walkBranch(b *parse.BranchNode, f func(fn, ref string)) {
	walkSecrets(b.Pipe, f)
	walkSecrets(b.List, f)
	walkSecrets(b.ElseList, f)
}
