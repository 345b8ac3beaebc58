package remote

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"

	"al.essio.dev/pkg/shellescape"
	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/cli/app"
	"vcn/internal/lazyregexp"
)

func viaFlag(c *cobra.Command, via *string) {
	c.Flags().StringVar(via, "via", "", "way to the frontend: direct, host, or auto, which tries both (default: VCN_SSH_VIA, or auto)")
}

// relayFor returns ssh's ProxyCommand for a frontend, or "" if ssh connects by itself. login has ssh's
// arguments for that frontend.
func relayFor(ctx context.Context, a *app.App, c cluster, via string, login ...string) (string, error) {
	var direct string
	switch via = cmp.Or(via, a.Getenv("VCN_SSH_VIA"), "auto"); {
	case via == "direct", via == "auto" && !c.isBehindNAT() && hasOwnWay(ctx, a, login):
		return "", nil
	case via == "auto" && (c.mayMove() || c.isBehindNAT()):
	case via == "auto":
		direct = " --direct %h:%p"
	case via != "host":
		return "", app.Usage("there is no such way to a frontend", "", api.FieldError{Field: "--via or VCN_SSH_VIA", Value: via, Want: "auto, direct or host"})
	}
	program, err := os.Executable()
	if err != nil {
		return "", fmt.Errorf("find vcnctl itself: %w", err)
	}
	args := []string{program, "relay", c.lasting().ID}
	hosts := cmp.Or(strings.Join(a.Flags.Hosts, ","), strings.Join(app.SplitList(a.Getenv("VCN_HOST")), ","))
	if hosts != "" {
		args = append(args, "--host", hosts)
	}
	// The command may run much later, when another context is in use.
	saved, err := a.ContextInUse(hosts != "" && givenToken(a) != "")
	if saved.Name != "" {
		path, _ := a.ConfigPath() // the context was read from it
		path, err = filepath.Abs(path)
		args = append(args, "--config", path, "--context", saved.Name)
	}
	if a.WantsSystemRoots() {
		args = append(args, "--system-roots")
	}
	return proxyCommand(runtime.GOOS, args) + direct, err
}

// isBehindNAT reports whether only the hosts can reach the frontend. Neither a direct connection nor a jump host can.
func (c cluster) isBehindNAT() bool { return c.Frontend != nil && c.Frontend.BehindNAT }

func givenToken(a *app.App) string { return cmp.Or(a.Flags.Token, a.Getenv("VCN_TOKEN")) }

// noteUnsavedToken says what written settings lack: they never hold a token.
func noteUnsavedToken(a *app.App, relay string) {
	if relay != "" && givenToken(a) != "" {
		a.Note("the token is in no context, so ssh needs VCN_TOKEN to go through a host")
	}
}

// These match lines of ssh -G.
var (
	someWay = lazyregexp.New(`(?m)^(proxyjump|proxycommand|bindaddress|bindinterface) `)
	ourWay  = lazyregexp.New(`(?m)^proxycommand .* relay \S+ --(host|config) `)
)

// hasOwnWay reports whether the user's options or settings say how to connect, as a jump host does. So does
// a program in VCN_SSH that is not OpenSSH.
func hasOwnWay(ctx context.Context, a *app.App, login []string) bool {
	ssh, err := findProgram(a, "VCN_SSH", "ssh")
	if err != nil {
		return false
	}
	settings, _ := exec.CommandContext(ctx, ssh, append([]string{"-G"}, login...)...).Output() // the login itself tells what is wrong
	return !strings.Contains(string(settings), "\nhostname ") || someWay.Match(settings) && !ourWay.Match(settings)
}

// beforeQuote matches the backslashes that Windows would take for escapes.
var beforeQuote = lazyregexp.New(`(\\+)("|$)`)

// proxyCommand makes a ProxyCommand of words. Windows' ssh runs it without a shell, and knows only double quotes.
func proxyCommand(system string, words []string) string {
	for i, word := range words {
		word = strings.ReplaceAll(word, "%", "%%")
		if words[i] = shellescape.Quote(word); system == "windows" && words[i] != word {
			words[i] = `"` + strings.ReplaceAll(beforeQuote.ReplaceAllString(word, "$1$1$2"), `"`, `\"`) + `"`
		}
	}
	return strings.Join(words, " ")
}
