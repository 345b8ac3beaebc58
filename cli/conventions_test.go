package cli

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"vcn/cli/app"
)

// eachCommand calls visit for each command of a new tree, with its name: "volume delete".
func eachCommand(visit func(name string, c *cobra.Command)) {
	all := rootCommand(&app.App{}).Commands()
	for i := 0; i < len(all); i++ {
		all = append(all, all[i].Commands()...)
		visit(strings.TrimPrefix(all[i].CommandPath(), "vcnctl "), all[i])
	}
}

func hasSwitch(c *cobra.Command, name string) bool {
	f := c.Flags().Lookup(name)
	return f != nil && f.Value.Type() == "bool"
}

// Each of these commands starts something on the hosts that a script's next line may need.
var slowCommands = strings.Split("apply,ca retire,ca rotate,change,extend,grow,host drain,host install,host maintenance,host reboot,image build,image import,"+
	"node reinstall,node restart,node start,node stop,park,release,reserve,resume,run,series add,series open,shrink,user add,user key,user remove,"+
	"upgrade,volume backup,volume clone,volume create,volume move,volume open,volume resize,volume restore,volume snapshot", ",")

func TestWaitDryRunAndYesAreWhereverTheyHaveAMeaning(t *testing.T) {
	saysItAsks := regexp.MustCompile(`(?i)at\sa\sterminal[^.]*\bask(s|ed)\b`)
	eachCommand(func(name string, c *cobra.Command) {
		waits := slices.Contains(slowCommands, name) || hasSwitch(c, "wait") || hasSwitch(c, "no-wait") || c.Flags().Lookup("wait-timeout") != nil
		if waits && !(hasSwitch(c, "wait") && hasSwitch(c, "no-wait")) {
			t.Errorf("%s lacks --wait or --no-wait", name)
		}
		asks := hasSwitch(c, "yes") || saysItAsks.MatchString(c.Long)
		if y := c.Flags().ShorthandLookup("y"); asks && (y == nil || y.Name != "yes") {
			t.Errorf("%s asks, and lacks -y; use app.Consent or app.YesFlag", name)
		}
		if asks && name != "doctor" && !hasSwitch(c, "dry-run") { // without --fix, the doctor is a dry run
			t.Errorf("%s asks, and lacks --dry-run", name)
		}
	})
}

func TestWaitAndNoWaitAreOpposites(t *testing.T) {
	for _, c := range []struct{ command, given, other, want string }{
		{"reserve", "--no-wait", "wait", "false"}, {"reserve", "--no-wait=false", "wait", "true"},
		{"volume clone", "--wait", "no-wait", "false"}, {"volume clone", "--wait=false", "no-wait", "true"},
		{"run", "--no-wait", "detach", "true"}, {"run", "--wait=false", "detach", "true"},
	} {
		cmd, _, err := rootCommand(&app.App{}).Find(strings.Fields(c.command))
		noError(t, err)
		noError(t, cmd.ParseFlags([]string{c.given}))
		if got := cmd.Flags().Lookup(c.other).Value.String(); got != c.want {
			t.Errorf("%s %s makes --%s %s, want %s", c.command, c.given, c.other, got, c.want)
		}
	}
}

func TestHelpOfManyFlagsBeginsWithAFewAndHasEachOnce(t *testing.T) {
	const fewMax, manyMin = 10, 13
	flagLine := regexp.MustCompile(`(?m)^  (?:-., |    )--([a-z-]+)`)
	eachCommand(func(name string, c *cobra.Command) {
		var flags []string
		c.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if !f.Hidden {
				flags = append(flags, f.Name)
			}
		})
		if len(flags) < manyMin {
			return
		}
		var out bytes.Buffer
		c.SetOut(&out)
		noError(t, c.Help())
		help, _, _ := strings.Cut(out.String(), "Global Flags:")
		if first := len(flagLine.FindAllString(strings.Split(help, "\n\n")[2], -1)); first == 0 || first > fewMax {
			t.Errorf("the help of %s begins with %d flags; sort them with app.GroupFlags", name, first)
		}
		if _, rest, ok := strings.Cut(help, "Other flags:"); ok {
			t.Errorf("%s has flags without a group:%s", name, rest)
		}
		var shown []string
		for _, m := range flagLine.FindAllStringSubmatch(help, -1) {
			shown = append(shown, m[1])
		}
		if slices.Sort(shown); !slices.Equal(shown, flags) {
			t.Errorf("the help of %s shows %v, want %v", name, shown, flags)
		}
	})
}

func TestAWordOfAnotherToolGetsTheRightHintAndDoesNothing(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.prepare(t, reserveLater)
		before := len(h.asked())
		for line, hints := range map[string][]string{
			"delete mine": {"vcnctl release NAME +# End a reservation now"}, "rm -f mine": {"vcnctl release"}, "destroy mine --force": {"vcnctl release"},
			"cancel mine": {"vcnctl release", "vcnctl job cancel", "vcnctl series cancel"}, "stop mine": {"vcnctl park NAME +# .*keep its disks"},
			"get mine": {"vcnctl list", "vcnctl show"}, "get nodes": {"vcnctl node list"}, "get clusters": {"vcnctl list"}, "describe mine": {"vcnctl show"},
			"delete volume data": {"vcnctl volume delete"}, "volume remove data": {"vcnctl volume delete"}, "user rm mine ana": {"vcnctl user remove"},
			"host remove h1": {"vcnctl host forget"}, "token delete x": {"vcnctl token revoke"}, "node delete mine compute-0": {"vcnctl shrink"},
			"cluster list": {"vcnctl list"}, "cluster delete mine": {"vcnctl release"}, "list volumes": {"vcnctl volume list"}, "launch mine": {"vcnctl reserve"},
			"logs -f mine": {"vcnctl events", "vcnctl job output", "vcnctl node console"}, "status mine": {"vcnctl show NAME"}, "exec mine -- id": {"vcnctl ssh"},
			"squeue": {"vcnctl job list"}, "sbatch job.sh": {"vcnctl run"}, "relaese mine": {"did you mean release"},
			"reserve x --gpus 2": {"--device POOL=COUNT"}, "reserve x --nodes=4": {"--workers COUNT"}, "run -N 4 -- id": {"--workers COUNT"}, "when --time 2:00:00": {"--for LENGTH"},
			"reserve x --mem 4G": {"--memory SIZE"}, "change mine --gpus 1": {"--add-group NAME:"}, "project change studio --gpus 4": {"--devices POOL=COUNT"},
			"reserve --name x": {`The name is an argument: vcnctl reserve \[NAME\]`}, "reserve x --wokers 2": {"Did you mean --workers"},
			"release mine --force": {"--yes"}, "list --json": {"--output json"}, "keep mine -y": {"leave the flag out"}, "job cancel mine 1 --dry-run": {"no dry run"},
			"upgrade --no-wait": {"always waits"}, "list --all-namespaces": {"in all projects"}, "project switch studio": {"vcnctl context use"},
			"extend mine --time 1h": {"The length is an argument"}, "host drain h1 --cancel --dry-run": {"--cancel and --dry-run exclude each other"},
		} {
			h.says(t, line, app.ExitUsage, hints...)
		}
		if asked := h.asked()[before:]; len(asked) > 0 {
			t.Errorf("guesses have sent %v", asked)
		}
		h.says(t, "ls", 0, "^mine ")
		h.says(t, "host ls", 0, "^h1 ")
	})
}
