package site

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
)

func PriceCommand(a *app.App) *cobra.Command {
	list := &cobra.Command{
		Use: "list", Short: "List the prices", Long: "Lists the past, present and future prices. Each line holds until the next one begins.",
		Example: app.Examples("What does an hour cost?", "vcnctl price list"),
		Args:    app.ExactArgs(0, "no arguments"),
		RunE: a.Run(func(ctx context.Context, _ []string) error {
			return showPrices(ctx, a, func(c *client.Client) (api.Prices, error) { return c.Prices(ctx) })
		}),
	}
	remove := &cobra.Command{
		Use: "remove FROM", Short: "Take back future prices (operators)", Long: "Takes back a change of prices that is still to come.",
		Example: app.Examples("The prices stay as they are", "vcnctl price remove 2030-01-01"),
		Args:    app.ExactArgs(1, "the day or time of the change"),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			if _, wrong := api.ParsePriceTime(args[0]); len(wrong) > 0 {
				return app.Usage("invalid time", "See: vcnctl price list", wrong...)
			}
			return showPrices(ctx, a, func(c *client.Client) (api.Prices, error) { return c.RemovePrices(ctx, args[0]) })
		}),
	}
	return app.Group("price", "Look at the prices, and set them", "With prices, offers, dry runs and reports of usage show money. vcn writes no invoices.",
		list.Example, list, priceSetCommand(a), remove)
}

func priceSetCommand(a *app.App) *cobra.Command {
	var q api.PriceRequest
	c := &cobra.Command{
		Use: "set RESOURCE=PRICE...", Short: "Set prices (operators)",
		Long: `Sets the price of one hour of cores, clusters or device:POOL, or of one GiB hour of memory
or storage. Other resources keep their prices, and 0 makes one free.

Past hours keep their price. Later hours get the new one, also those that are booked already.
A new currency needs all prices anew.`,
		Example: app.Examples("From now on", "vcnctl price set cores=0.02 memory=0.003 --currency EUR",
			"GPUs from the new year on", "vcnctl price set device:a100=1.50 --from 2030-01-01"),
		Args: app.MinArgs(1, "prices, such as cores=0.02"),
	}
	c.RunE = a.Run(func(ctx context.Context, args []string) error {
		var wrong []api.FieldError
		if q.Rates, wrong = api.ParseRates(strings.Join(args, " ")); len(wrong) == 0 {
			_, wrong = q.Resolve()
		}
		if q.From == "" && c.Flags().Changed("from") { // prices that have begun cannot be taken back
			_, wrong = api.ParsePriceTime("")
		}
		if len(wrong) > 0 {
			return app.Usage("invalid prices", "Try: vcnctl price set --help", wrong...)
		}
		return showPrices(ctx, a, func(c *client.Client) (api.Prices, error) { return c.SetPrices(ctx, q) })
	})
	c.Flags().StringVar(&q.Currency, "currency", "", "code of ISO 4217, such as EUR (default: the one that holds then)")
	c.Flags().StringVar(&q.From, "from", "", "a future day in UTC, or a time with its zone (default: now)")
	return c
}

func showPrices(ctx context.Context, a *app.App, ask func(*client.Client) (api.Prices, error)) error {
	return app.Show(ctx, a, "the prices", ask, func(p api.Prices) {
		if len(p.Items) == 0 {
			fmt.Fprintln(a.Stdout, "No prices are set.")
			return
		}
		var rows [][]string
		for _, l := range p.Items {
			rows = append(rows, []string{l.From.In(a.Zone).Format(time.RFC3339), l.Currency, l.String()})
		}
		fmt.Fprint(a.Stdout, app.RenderTable([]string{"FROM", "CURRENCY", "AN HOUR (OF MEMORY AND STORAGE: A GIB HOUR)"}, rows))
		for _, w := range a.Warnings(p.WarningList) {
			a.Note("%s", app.Printable(w))
		}
	})
}
