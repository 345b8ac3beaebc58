package envs

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"text/tabwriter"
	"time"

	"vcn/rolls/guest/node"
)

const help = `vcn-env shares conda environments with all accounts and nodes. They stay with the homes.

  vcn-env add NAME FILE [--cuda VERSION]     build the next version of NAME; for admins
  vcn-env list [-o json]
  vcn-env remove NAME[/VERSION] [--force]    for admins; --force: also while jobs run

FILE is an environment.yml, or the lock file of an environment. Each version has a module, and a Jupyter kernel if it
has Python. --cuda names the workers' version of CUDA, which the frontend cannot see.

Examples:
  vcn-env add course environment.yml
  module load course && srun python analysis.py
  vcn-env add last-year /apps/envs/course-1.lock.txt
`

// Main runs a command line.
func Main(n node.Node, args []string) error {
	flags := flag.NewFlagSet("vcn-env", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	cuda, force, output := flags.String("cuda", "", ""), flags.Bool("force", false, ""), flags.String("o", "table", "")
	words, err := parseInterspersed(flags, args)
	switch {
	case errors.Is(err, flag.ErrHelp), len(args) == 0:
		fmt.Print(help)
		return nil
	case err != nil:
		return fmt.Errorf("%w: %w; see vcn-env --help", node.ErrUsage, err)
	case len(words) == 1 && words[0] == "list":
		return printList(n, *output)
	case len(words) == 3 && words[0] == "add":
		return runLocked(n, func(ctx context.Context) error { return add(ctx, n, words[1], words[2], *cuda) })
	case len(words) == 2 && words[0] == "remove":
		return runLocked(n, func(ctx context.Context) error { return remove(ctx, n, words[1], *force) })
	}
	return fmt.Errorf("%w: %q: want add NAME FILE, list, or remove NAME; see vcn-env --help", node.ErrUsage, words)
}

// parseInterspersed takes flags in any place, and returns the other words.
func parseInterspersed(flags *flag.FlagSet, args []string) (words []string, err error) {
	for {
		if err := flags.Parse(args); err != nil || flags.NArg() == 0 {
			return words, err
		}
		words, args = append(words, flags.Arg(0)), flags.Args()[1:]
	}
}

// runLocked runs one change at a time. Its context ends with Ctrl-C, or with the login.
func runLocked(n node.Node, change func(context.Context) error) error {
	lock, err := n.Lock("/run/vcn-env.lock", 0)
	if errors.Is(err, os.ErrPermission) {
		return errors.New("only admins change shared environments; make one of your own with: micromamba create -f environment.yml")
	} else if err != nil {
		return err
	}
	defer lock.Close()
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
	defer stop()
	if err = change(ctx); err != nil && ctx.Err() != nil {
		return errors.New("interrupted; nothing was changed")
	}
	return err
}

func printList(n node.Node, output string) error {
	type item struct {
		Module    string    `json:"module"`
		Prefix    string    `json:"prefix"`
		Lock      string    `json:"lock"`
		SizeBytes int64     `json:"sizeBytes"`
		Built     time.Time `json:"built"`
	}
	items := []item{}
	for _, e := range everBuilt(n) {
		if info, err := os.Stat(n.Path(e.sizeFile())); err == nil {
			size, _ := strconv.ParseInt(n.Text(e.sizeFile()), 10, 64)
			items = append(items, item{e.String(), e.prefix(), e.lock(), size, info.ModTime()})
		}
	}
	switch output {
	case "json":
		return json.NewEncoder(os.Stdout).Encode(map[string][]item{"items": items})
	case "table":
		w := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
		fmt.Fprintln(w, "MODULE\tSIZE\tBUILT\tLOCK FILE")
		for _, i := range items {
			fmt.Fprintf(w, "%s\t%d MiB\t%s\t%s\n", i.Module, i.SizeBytes>>20, i.Built.Format(time.DateOnly), i.Lock)
		}
		return w.Flush()
	}
	return fmt.Errorf("%w: -o: %q: want table or json", node.ErrUsage, output)
}
