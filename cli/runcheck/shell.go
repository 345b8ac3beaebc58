package runcheck

import (
	"path"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"
)

// unknown stands in a word for a part that only the running shell knows. It is no character of any text.
const unknown = "\uffff"

func isKnown(word string) bool { return !strings.Contains(word, unknown) }

// tests are the programs whose status decides whether the next command runs.
const tests = "[ test command type which hash grep cmp diff false"

// shellReader reads one text of a shell.
type shellReader struct {
	*checker
	file string // empty for a text that is a word of another command
}

// checkShell checks the simple commands of a script, or of the text of sh -c.
func (c *checker) checkShell(p process, file, text string) {
	p.depth++
	p.stdin, p.searchesDir = "", false
	c.scripts++
	if p.depth > depthMax || c.scripts > scriptsMax {
		c.assumeAnything(p)
		return
	}
	parsed, err := syntax.NewParser().Parse(strings.NewReader(text), file)
	if err != nil {
		c.assumeAnything(p)
		return
	}
	shellReader{c, file}.checkList(p, parsed.Stmts)
}

func (r shellReader) checkList(p process, list []*syntax.Stmt) {
	for _, s := range list {
		r.checkStatement(p, s)
		if isOneOf(programOf(s), "exit return") {
			return
		}
	}
}

func (r shellReader) checkStatement(p process, s *syntax.Stmt) {
	if r.file != "" {
		p.at = position{r.file, int(s.Pos().Line())}
	}
	p.conditional = p.conditional || slices.ContainsFunc(s.Redirs, discardsErrors)
	p.stdin = r.checkRedirects(p, s.Redirs)
	doubtful := p
	doubtful.conditional = true
	switch cmd := s.Cmd.(type) {
	case nil:
	case *syntax.CallExpr:
		r.checkParts(p, cmd)
		r.checkCall(p, wordsOf(cmd.Args))
	case *syntax.BinaryCmd:
		first, second := p, p
		if cmd.Op == syntax.OrStmt && !exits(cmd.Y) {
			first = doubtful
		}
		if cmd.Op == syntax.OrStmt || cmd.Op == syntax.AndStmt && isTest(cmd.X) {
			second = doubtful
		}
		r.checkStatement(first, cmd.X)
		r.checkStatement(second, cmd.Y)
	case *syntax.Block:
		r.checkList(p, cmd.Stmts)
	case *syntax.Subshell:
		r.checkList(p.child(), cmd.Stmts)
	case *syntax.WhileClause:
		r.checkList(doubtful, cmd.Cond)
		r.checkList(p, cmd.Do)
	case *syntax.ForClause, *syntax.TimeClause, *syntax.DeclClause:
		r.checkParts(p, cmd)
	case *syntax.FuncDecl:
		if cmd.Name != nil {
			r.touched[cmd.Name.Value] = true
		}
		r.checkStatement(doubtful, cmd.Body)
	default:
		r.checkParts(doubtful, cmd)
	}
}

// checkParts checks the statements, substitutions and assignments inside a command.
func (r shellReader) checkParts(p process, cmd syntax.Command) {
	syntax.Walk(cmd, func(node syntax.Node) bool {
		switch node := node.(type) {
		case *syntax.Stmt:
			r.checkStatement(p, node)
			return false
		case *syntax.CmdSubst:
			r.checkList(p.child(), node.Stmts)
			return false
		case *syntax.ParamExp:
			return node.Exp == nil // what ${NAME:-$(…)} has may not run
		case *syntax.UnaryTest:
			if operand, ok := node.X.(*syntax.Word); ok {
				r.touch(textOf(operand))
			}
		case *syntax.Assign:
			if node.Name != nil {
				p.setVariable(node.Name.Value)
			}
		}
		return true
	})
}

// checkRedirects returns the file that a statement reads, or "".
func (r shellReader) checkRedirects(p process, redirects []*syntax.Redirect) (stdin string) {
	for _, redirect := range redirects {
		switch redirect.Op {
		case syntax.RdrIn:
			stdin = textOf(redirect.Word)
			r.findFile(p, stdin)
		case syntax.RdrOut, syntax.AppOut, syntax.RdrAll, syntax.AppAll, syntax.RdrClob, syntax.RdrInOut:
			r.noteWritten(textOf(redirect.Word))
		}
	}
	return stdin
}

// discardsErrors reports whether a redirection shows that a failure is expected.
func discardsErrors(r *syntax.Redirect) bool {
	return r.N != nil && r.N.Value == "2" && r.Word.Lit() == "/dev/null"
}

// programOf returns the first word of a simple command, or "".
func programOf(s *syntax.Stmt) string {
	if call, ok := s.Cmd.(*syntax.CallExpr); ok && len(call.Args) > 0 {
		return textOf(call.Args[0])
	}
	return ""
}

// exits reports whether a statement ends the script with a failure.
func exits(s *syntax.Stmt) bool {
	if block, ok := s.Cmd.(*syntax.Block); ok && len(block.Stmts) > 0 {
		return exits(block.Stmts[len(block.Stmts)-1])
	}
	if programOf(s) != "exit" {
		return false
	}
	words := wordsOf(s.Cmd.(*syntax.CallExpr).Args)
	return words[len(words)-1] != "0"
}

// isTest reports whether a statement may fail in a run that works.
func isTest(s *syntax.Stmt) bool {
	switch cmd := s.Cmd.(type) {
	case *syntax.BinaryCmd:
		return isTest(cmd.X) || isTest(cmd.Y)
	case *syntax.CallExpr:
		return s.Negated || !isKnown(programOf(s)) || isOneOf(path.Base(programOf(s)), tests)
	}
	return true
}

func wordsOf(args []*syntax.Word) []string {
	words := make([]string, len(args))
	for i, arg := range args {
		words[i] = textOf(arg)
	}
	return words
}

// textOf returns a word without its quotes, and with unknown for each expansion.
func textOf(word *syntax.Word) string {
	if word.Lit() == "[" {
		return "["
	}
	fields, err := expand.Fields(&expand.Config{}, &syntax.Word{Parts: withoutExpansions(word.Parts, "*?[{~")})
	if err != nil || len(fields) != 1 {
		return unknown
	}
	return fields[0]
}

// withoutExpansions replaces expansions, and literals from their first special character on.
func withoutExpansions(parts []syntax.WordPart, special string) []syntax.WordPart {
	plain := make([]syntax.WordPart, len(parts))
	for i, part := range parts {
		switch part := part.(type) {
		case *syntax.Lit:
			plain[i] = part
			if at := strings.IndexAny(part.Value, special); at >= 0 {
				plain[i] = &syntax.Lit{Value: part.Value[:at] + unknown}
			}
		case *syntax.SglQuoted:
			plain[i] = part
		case *syntax.DblQuoted:
			plain[i] = &syntax.DblQuoted{Parts: withoutExpansions(part.Parts, "")}
		default:
			plain[i] = &syntax.Lit{Value: unknown}
		}
	}
	return plain
}
