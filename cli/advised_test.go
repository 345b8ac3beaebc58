package cli

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"vcn/cli/app"
)

// unknownWord stands for a part of a message that is known only when the program runs.
const unknownWord = "X"

var (
	commandStart = regexp.MustCompile(`\bvcnctl `)
	// A command in a sentence ends at the latest with its clause.
	commandEnd = regexp.MustCompile("[,;:.]( |\n|$)|[\n)|`<}]| (--|&&|and|or) |  ")
	formatVerb = regexp.MustCompile(`%(\[\d\])?[.\d]*[a-z]`)
	// afterTheName are the words that follow the name of the program in sentences about it.
	afterTheName = strings.Fields(`and copies does goes in is itself leads lines needs of reserves shows`)
)

// TestEachAdvisedCommandParses reads the texts in the sources, so it also finds messages that no test provokes. Of a
// command within a sentence it checks the name and the flags, and of a remedy also the number of arguments.
func TestEachAdvisedCommandParses(t *testing.T) {
	root, checked := rootCommand(&app.App{}), 0
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	for _, dir := range []string{"api", "cli", "cluster", "daemon", "fsm", "hostops", "internal", "placement"} {
		noError(t, filepath.WalkDir(filepath.Join("..", dir), func(path string, _ fs.DirEntry, err error) error {
			for advice := range textsOf(t, path) {
				for _, command := range commandStart.Split(formatVerb.ReplaceAllString(advice.text, unknownWord), -1)[1:] {
					checked++
					if err := checkAdvice(root, strings.Fields(commandEnd.Split(command, 2)[0]), advice.isWhole); err != nil {
						t.Errorf("%s advises vcnctl %.80q: %v", path, command, err)
					}
				}
			}
			return err
		}))
	}
	if checked < 500 {
		t.Errorf("only %d commands were found", checked)
	}
	for _, wrong := range []string{"lsit", "host lsit", "show X --al", "show"} {
		if checkAdvice(root, strings.Fields(wrong), true) == nil {
			t.Errorf("vcnctl %s passes", wrong)
		}
	}
}

type adviceText struct {
	text    string
	isWhole bool // it is a command and no more
}

// textsOf returns the set of texts in a source file.
func textsOf(t *testing.T, path string) map[adviceText]bool {
	texts := map[adviceText]bool{}
	if filepath.Ext(path) == ".html" {
		page, err := os.ReadFile(path)
		noError(t, err)
		texts[adviceText{strings.ReplaceAll(string(page), `"`, ""), false}] = true
	}
	if filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") {
		return texts
	}
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
	noError(t, err)
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.CallExpr:
			switch types.ExprString(n.Fun) {
			case "wording.Run", "wording.RunWith":
				texts[adviceText{"vcnctl " + textOf(n.Args[1]), true}] = true
			case "wording.See":
				texts[adviceText{"vcnctl " + textOf(n.Args[0]), true}] = true
			}
		case *ast.BinaryExpr:
			texts[adviceText{textOf(n), false}] = true
			return !strings.Contains(textOf(n), "vcnctl ")
		case *ast.BasicLit:
			texts[adviceText{textOf(n), false}] = true
		}
		return true
	})
	return texts
}

func textOf(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		text, _ := strconv.Unquote(e.Value)
		return strings.ReplaceAll(text, `"`, " ")
	case *ast.BinaryExpr:
		return textOf(e.X) + textOf(e.Y)
	case *ast.CallExpr:
		if types.ExprString(e.Fun) == "fmt.Sprintf" {
			return textOf(e.Args[0])
		}
	}
	return unknownWord
}

func checkAdvice(root *cobra.Command, words []string, isWhole bool) error {
	c, rest, err := root.Find(words)
	if err != nil {
		return err
	}
	c.InitDefaultHelpFlag()
	var args []string
	for i := 0; i < len(rest); i++ {
		name, isFlag := strings.CutPrefix(rest[i], "--")
		name, _, hasValue := strings.Cut(name, "=")
		switch flag := c.Flag(name); {
		case isFlag && flag != nil:
			if flag.NoOptDefVal == "" && !hasValue {
				i++
			}
		case isFlag && name != "" && !strings.Contains(name, unknownWord):
			return fmt.Errorf("%s has no flag --%s", c.CommandPath(), name)
		case c.HasSubCommands() && !strings.Contains(c.Use, " ") && i == 0 && !strings.HasPrefix(name, "-"):
			if name != strings.ToLower(name) || slices.Contains(afterTheName, name) {
				return nil
			}
			return errors.New("there is no such command")
		default:
			args = append(args, name)
		}
	}
	if isWhole {
		return c.ValidateArgs(args)
	}
	return nil
}
