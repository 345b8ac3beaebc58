package main

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"vcn/daemon/bootstrap"
	"vcn/daemon/config"
)

func tokenCommand(conf *string) *cobra.Command {
	var o bootstrap.TokenOptions
	cmd := &cobra.Command{
		Use:   "token",
		Short: "make an operator's token, when all others are lost or have ended",
		Long: `Makes a new operator's token and prints it. Run it as root on a host that votes, while vcnd runs
there and a host leads. Other tokens stay valid. An event says on which host it was made.`,
		Example: `  vcnd token
  vcnd token --for 30d --token-file operator.token`,
		Args: cobra.NoArgs,
		RunE: withConfig(conf, func(cmd *cobra.Command, _ []string, c config.Config) error {
			t, err := bootstrap.OperatorToken(cmd.Context(), c, o)
			if err != nil {
				return err
			}
			token := `"$(cat ` + o.File + `)"`
			if o.File == "" {
				token = "TOKEN"
				fmt.Fprintln(cmd.OutOrStdout(), t.Secret)
			}
			fmt.Fprintf(cmd.ErrOrStderr(), "token %s is valid until %s; log in with it:\n  vcnctl context add NAME --host https://%s --token %s\n",
				t.ID, t.Expires.Format(time.RFC3339), c.APIAddress(), token)
			return nil
		}),
	}
	cmd.Flags().StringVar(&o.For, "for", "", "life of the token, 1m-10y (default 1y)")
	cmd.Flags().StringVar(&o.File, "token-file", "", "write the token there, into a new file (mode 0600), instead of printing it")
	return cmd
}
