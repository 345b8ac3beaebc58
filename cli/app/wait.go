package app

import (
	"strconv"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// PairWaitFlags gives a command that has only one of the switches --wait and --no-wait the other one, which says what
// the command does by default. So a script need not know that default.
func PairWaitFlags(c *cobra.Command) {
	fl := c.Flags()
	wait, noWait := fl.Lookup("wait"), fl.Lookup("no-wait")
	switch {
	case isSwitch(wait) && noWait == nil:
		addOpposite(fl, wait, "no-wait", "do not wait, as without --wait")
	case isSwitch(noWait) && wait == nil:
		addOpposite(fl, noWait, "wait", "wait, as without --no-wait")
	default:
		return
	}
	c.PreRunE = func(*cobra.Command, []string) error {
		if fl.Changed("wait") && fl.Changed("no-wait") {
			return Usage("--wait and --no-wait exclude each other", "Give one of them")
		}
		return nil
	}
}

// AlwaysWaits is for a command that does the work itself, and so returns only when that is done. It takes --wait, and
// refuses --no-wait with that reason.
func AlwaysWaits(c *cobra.Command) {
	fl := c.Flags()
	wait, noWait := fl.Bool("wait", true, "wait until it is done, as it always does"), fl.Bool("no-wait", false, "")
	_ = fl.MarkHidden("no-wait")
	c.PreRunE = func(*cobra.Command, []string) error {
		if *noWait || !*wait {
			return Usage(c.CommandPath()+" always waits, because it does the work itself", "Run it in the background, or in tmux")
		}
		return nil
	}
}

func isSwitch(f *pflag.Flag) bool { return f != nil && f.Value.Type() == "bool" }

func addOpposite(fl *pflag.FlagSet, of *pflag.Flag, name, usage string) {
	fl.VarPF(&opposite{of: of.Value}, name, "", usage).NoOptDefVal = "true"
}

// opposite is a switch that turns another one off.
type opposite struct {
	of pflag.Value
	on bool
}

func (o *opposite) Type() string   { return "bool" }
func (o *opposite) String() string { return strconv.FormatBool(o.on) }
func (o *opposite) Set(text string) (err error) {
	if o.on, err = strconv.ParseBool(text); err != nil {
		return err
	}
	return o.of.Set(strconv.FormatBool(!o.on))
}
