package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/daemon"
	"vcn/daemon/config"
	"vcn/daemon/identity"
	"vcn/daemon/process"
	"vcn/daemon/target"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	err := root().ExecuteContext(ctx)
	if errors.Is(err, process.ErrRestart) {
		err = process.Reexec()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "vcnd:", err)
		os.Exit(1)
	}
}

func root() *cobra.Command {
	var conf string
	cmd := &cobra.Command{
		Use:           "vcnd",
		Short:         "vcn's daemon: every physical host runs one",
		Version:       daemon.Version,
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	cmd.PersistentFlags().StringVar(&conf, "config", "/etc/vcn/vcnd.yaml", "configuration file")
	cmd.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return flagError(err) })
	cmd.AddCommand(initCommand(&conf), joinCommand(&conf), runCommand(&conf), targetCommand(&conf), webhookKeyCommand(&conf), devCommand(&conf))
	cmd.AddCommand(recoverCommand(&conf), restoreCommand(&conf), tokenCommand(&conf), adoptCommand(&conf), devicesCommand(&conf))
	cmd.AddCommand(resyncCommand(&conf), replaceStoreCommand(&conf))
	return cmd
}

// flagError says of a flag that wants a number what cobra says in terms of the
// parser's functions.
func flagError(err error) error {
	bad, ok := errors.AsType[*pflag.InvalidValueError](err)
	if !ok || bad.GetFlag().Value.Type() != "int" {
		return err
	}
	return api.FieldError{Field: "--" + bad.GetFlag().Name, Value: bad.GetValue(), Want: "a whole number"}
}

// withConfig returns a command's RunE, which loads the configuration and then calls run.
func withConfig(conf *string, run func(*cobra.Command, []string, config.Config) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		c, err := identity.LoadConfig(*conf)
		if err != nil {
			return err
		}
		for _, warning := range c.Warnings() {
			cmd.PrintErrln("vcnd: warning:", warning)
		}
		return run(cmd, args, c)
	}
}

func runCommand(conf *string) *cobra.Command {
	return &cobra.Command{
		Use:   "run",
		Short: "run the daemon; SIGTERM ends it and leaves guests, links and disks",
		Long: `Runs the daemon. SIGTERM ends it and leaves guests, links and disks as they are.
Only while systemd reboots or powers off the machine, vcnd first powers off the workers and then the frontends.`,
		Example: `  vcnd run --config /etc/vcn/vcnd.yaml`,
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, log, err := prepare(*conf)
			if err != nil {
				return err
			}
			return daemon.Run(cmd.Context(), c, *conf, log)
		},
	}
}

func targetCommand(conf *string) *cobra.Command {
	return &cobra.Command{
		Use:     "target",
		Short:   "run the iSCSI target; \"vcnd run\" starts it by itself on storage hosts",
		Example: `  vcnd target --config /etc/vcn/vcnd.yaml`,
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, log, err := prepare(*conf)
			if err != nil {
				return err
			}
			return target.Run(cmd.Context(), c, log)
		},
	}
}

func webhookKeyCommand(conf *string) *cobra.Command {
	return &cobra.Command{
		Use:     "webhook-key PROJECT",
		Short:   "print the key that a project's webhooks are signed with",
		Long:    "Prints what the project needs to verify its webhooks. It is the same on every host with the same notify.secretFile.",
		Example: `  vcnd webhook-key studio`,
		Args:    cobra.ExactArgs(1),
		RunE: withConfig(conf, func(cmd *cobra.Command, args []string, c config.Config) error {
			key, err := c.Notify.WebhookKey(args[0])
			if err != nil {
				return err
			}
			fmt.Fprintln(cmd.OutOrStdout(), key)
			return nil
		}),
	}
}

func prepare(conf string) (config.Config, *slog.Logger, error) {
	c, err := identity.LoadConfig(conf)
	if err != nil {
		return c, nil, err
	}
	var level slog.Level
	if err := level.UnmarshalText([]byte(c.LogLevel)); err != nil {
		return c, nil, fmt.Errorf("logLevel: %w", err)
	}
	options := &slog.HandlerOptions{Level: level}
	if c.LogFormat == "json" {
		return c, slog.New(slog.NewJSONHandler(os.Stderr, options)), nil
	}
	return c, slog.New(slog.NewTextHandler(os.Stderr, options)), nil
}
