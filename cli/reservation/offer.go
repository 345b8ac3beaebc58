package reservation

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/option"
	"vcn/api/wording"
	"vcn/cli/app"
)

const whenLong = `Asks when a virtual cluster could be had, and holds the answers for a while: the
earliest exact fit, the same size later, fewer workers now, another worker
shape, a shorter slot, two slots. What it shall be comes from a specification
(-f) or from flags, as for vcnctl reserve; ranges say what else would do:
--for 4h..8h wants eight hours and takes four, --workers 8..16 wants sixteen
workers and takes eight.

The offers of one question share a hold: one of them can be taken, by
vcnctl reserve --offer ID [NAME]. Exits with 3 if there is none, and says why.`

// unnamed is the name of a question's specification that was given none.
const unnamed = "unnamed"

// whenFlags are those of when.
type whenFlags struct {
	specFlags
	workersRange countRange
	workersMin   int
	shapes       []string
	split        bool
	hold         string
}

func WhenCommand(a *app.App) *cobra.Command {
	f := whenFlags{workersRange: countRange{hi: 1}}
	c := &cobra.Command{
		Use: "when [NAME]", Short: "Ask when a virtual cluster could be had", Long: whenLong,
		Example: app.Examples(
			"Sixteen workers for eight hours in the next two days; eight and four would do", "vcnctl when mine --workers 8..16 --for 4h..8h --latest 2030-12-03T09:00 --key ~/.ssh/id_ed25519.pub",
			"Other worker shapes that would do", "vcnctl when mine --workers 4 --cpus 8 --memory 16GiB --for 8h --shape cpus=4,memory=16GiB --shape cpus=4,memory=8GiB,disk=40GiB",
			"When is there room for a class?", "vcnctl when --blueprint class --start 2030-12-02T09:00 --latest 2030-12-06T14:00",
			"From a specification, over two slots if need be; take the first", "id=$(vcnctl when -f spec.yaml --split -o json | jq -r '.items[0].id') && vcnctl reserve --offer $id"),
		Args: app.MaxArgs(1, "at most a NAME"),
	}
	c.RunE = a.Run(func(ctx context.Context, args []string) error { return when(ctx, a, f, args, c.Flags()) })
	fl := c.Flags()
	fl.StringVar(&f.slot.End, "end", "", helpOf("end"))
	app.LengthVar(fl, &f.slot.Length, "for", "", "length of the slot, such as 8h, or the shortest and the wanted one, such as 4h..8h")
	fl.Var(&f.workersRange, "workers", "number of workers, such as 16, or the fewest and the wanted one, such as 8..16")
	f.register(c)
	fl.IntVar(&f.workersMin, "workers-min", 0, "fewest workers that would do, in all groups together; with --file")
	fl.StringArrayVar(&f.shapes, "shape", nil, "another worker shape that would do, as cpus=4,memory=8GiB,disk=40GiB; may be repeated, 8 at most")
	fl.BoolVar(&f.split, "split", false, "two slots that are as long together would do")
	app.LengthVar(fl, &f.hold, "hold", "10m", "how long to hold the offers, up to 1h; 0s: not at all")
	groupFlags(c, app.CommonFlags("workers", "cpus", "memory", "device", "for", "start", "latest", "blueprint", "file", "hold"),
		app.FlagGroup{Title: "What else would do", Flags: []string{"shape", "split", "workers-min"}})
	return c
}

func when(ctx context.Context, a *app.App, f whenFlags, args []string, set *pflag.FlagSet) error {
	req, err := offerRequest(ctx, a, f, args, set)
	if err != nil {
		return err
	}
	tellPeople(a, false)
	list, err := app.Ask(ctx, a, "offers", func(c *client.Client) (api.OfferList, error) { return c.Offers(ctx, req) })
	if err != nil {
		return err
	}
	if len(list.Items) == 0 {
		return &api.Problem{Status: 409, Code: api.CodeNoFit, Detail: "there is no offer for " + req.Spec.Name, Reasons: list.Reasons, Nearest: list.Nearest,
			Next: cmp.Or(list.Next, "Ask for less, a longer time to start in (--latest), or other shapes (--shape), or wait for it: vcnctl reserve --wait-for LENGTH")}
	}
	return a.Print(list, func() {
		if len(list.Reasons) > 0 {
			fmt.Fprintln(a.Stdout, "What was asked for does not fit as it is:")
			for _, r := range list.Reasons {
				fmt.Fprintln(a.Stdout, "  "+app.OneLine(a.InReaderZone(r)))
			}
			if list.Next != "" {
				fmt.Fprintln(a.Stdout, "To change that, "+app.OneLine(list.Next))
			}
			fmt.Fprintln(a.Stdout)
		}
		showOffers(a, list.Items)
		sayHowToTake(a, list.Items[0], req.Spec.Name)
	})
}

// offerRequest makes the question.
func offerRequest(ctx context.Context, a *app.App, f whenFlags, args []string, set *pflag.FlagSet) (api.OfferRequest, error) {
	if set.Changed("workers-min") && f.file == "" {
		return api.OfferRequest{}, app.Usage("--workers-min is for --file", "Give a range: --workers 8..16")
	}
	lengthMin, length, err := rangeOf(f.slot.Length)
	if err != nil {
		return api.OfferRequest{}, app.Usage("invalid request", "Try: vcnctl when --help", err.(api.FieldError))
	}
	f.slot.Length, option.FirstGroup(&f.given).Count = length, f.workersRange.hi
	if len(args) == 0 && f.file == "" && f.blueprint == "" {
		args = []string{unnamed}
	}
	spec, err := specOf(ctx, a, f.specFlags, args, set, "vcnctl when")
	if err != nil {
		return api.OfferRequest{}, err
	}
	if spec.Slot.Repeat != "" {
		return api.OfferRequest{}, app.Usage("there are no offers for a series", "See which dates fit: vcnctl reserve --dry-run --partial")
	}
	req := api.OfferRequest{Spec: spec, LengthMin: lengthMin, Latest: spec.Slot.Latest, WorkersMin: f.workersRange.lo, Split: f.split, Hold: f.hold}
	// The question has a place of its own for it: one truth is enough.
	req.Spec.Slot.Latest = ""
	if f.workersMin > 0 {
		req.WorkersMin = f.workersMin
	}
	for _, text := range f.shapes {
		n := api.NodeShape{}
		if len(spec.Workers) > 0 {
			n = spec.Workers[0].NodeShape
		}
		if err := parseShape("--shape", text, &n); err != nil {
			return req, app.Usage("invalid request", "Try: vcnctl when --help", err.(api.FieldError))
		}
		req.Shapes = append(req.Shapes, n)
	}
	errs := req.Defaults().Validate()
	for i, e := range errs {
		errs[i].Field = offerFlag(e.Field)
	}
	if len(errs) > 0 {
		return req, app.Usage("invalid request", "Try: vcnctl when --help", errs...)
	}
	return req, nil
}

// offerFlag is the flag that a wrong field of a question came from.
func offerFlag(field string) string {
	switch {
	case field == "lengthMin":
		return "--for"
	case field == "workersMin":
		return "--workers"
	case strings.HasPrefix(field, "shapes"):
		return "--shape"
	case strings.HasPrefix(field, "spec."):
		return toFlags([]api.FieldError{{Field: strings.TrimPrefix(field, "spec.")}})[0].Field
	}
	return "--" + field
}

// parseShape reads cpus=4,memory=8GiB,disk=40GiB over what n is. The error is a
// FieldError.
func parseShape(field, text string, n *api.NodeShape) error {
	bad := api.FieldError{Field: field, Value: text, Want: "cpus=N, memory=SIZE, disk=SIZE, iops=N, diskRate=SIZE and netRate=SIZE with commas, such as cpus=4,memory=8GiB"}
	if key := app.KeyTwice(text); key != "" {
		return api.FieldError{Field: field, Value: text, Want: key + " only once"}
	}
	for _, part := range strings.Split(text, ",") {
		key, value, ok := strings.Cut(part, "=")
		if !ok {
			return bad
		}
		var err error
		switch strings.TrimSpace(key) {
		case "cpus":
			n.CPUs, err = strconv.Atoi(value)
			if err != nil || n.CPUs < 1 || n.CPUs > api.CPUsMax {
				err = api.FieldError{Want: fmt.Sprintf("1 to %d", api.CPUsMax)}
			}
		case "memory":
			n.Memory, err = sizeBetween(value, api.MemoryMin, api.MemoryMax)
		case "disk":
			n.Disk, err = sizeBetween(value, api.DiskMin, api.DiskMax)
		case "iops", "diskRate", "netRate":
			var rate api.NodeLimits
			rate, err = api.ParseNodeLimits(part)
			n.Limits = rate.Or(n.Limits)
		default:
			return bad
		}
		if f, wrong := err.(api.FieldError); wrong {
			return api.FieldError{Field: field + " " + key, Value: value, Want: f.Want}
		}
	}
	return nil
}

func sizeBetween(text string, lo, hi api.Quantity) (api.Quantity, error) {
	q, err := api.ParseSize(text)
	if err == nil && (q < lo || q > hi) {
		err = api.FieldError{Want: fmt.Sprintf("%s to %s", lo, hi)}
	}
	return q, err
}

// showOffers is a table with a row for each slot: an offer of two has two.
func showOffers(a *app.App, items []api.Offer) {
	var rows [][]string
	for _, o := range items {
		held, cost := "not held", o.Cost.Brief()
		if o.Expires != nil {
			held = a.ClockTime(*o.Expires)
		}
		for i, p := range o.Parts {
			id, kind, workers, shape := o.ID, o.Kind, strconv.Itoa(o.Workers), app.ShapeText(o.Shape, o.Devices)
			if i > 0 {
				id, kind, workers, shape, held, cost = "and", "", "", "", "", ""
			}
			rows = append(rows, []string{id, kind, a.ClockTime(p.Start), a.ClockTime(p.End), wording.Elapsed(p.End.Sub(p.Start)), workers, shape, held, cost})
		}
	}
	fmt.Fprint(a.Stdout, app.RenderTable([]string{"ID", "KIND", "START", "END", "LENGTH", "WORKERS", "SHAPE", "HELD UNTIL", "COST"}, rows))
}

func sayHowToTake(a *app.App, o api.Offer, name string) {
	if len(o.Parts) > 0 && !o.Parts[0].Provision.After(a.Now()) && o.Parts[0].Expected.After(a.Now()) {
		fmt.Fprintln(a.Stdout, "\nThe first is provisioned at once. "+expectedText(a, o.Parts[0].Expected))
	} else {
		fmt.Fprintln(a.Stdout)
	}
	if o.ID == "" {
		fmt.Fprintln(a.Stdout, "Nothing is held. Hold offers with --hold 10m, and take one of them.")
		return
	}
	if name == unnamed {
		name = "NAME"
	}
	fmt.Fprintf(a.Stdout, "Take the first: vcnctl reserve --offer %s %s\n", o.ID, name)
}

func OfferCommand(a *app.App) *cobra.Command {
	return app.Group("offer", "Look at held offers, or give them back", "Looks at offers that vcnctl when has held, or gives them back before their time.",
		app.Examples("What is held?", "vcnctl offer list", "Give it back", "vcnctl offer release ID"), offerListCommand(a), offerShowCommand(a), offerReleaseCommand(a))
}

func offerListCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the held offers",
		Long:    "Lists the offers that are held. Those of one question share a hold: one of them can be taken, and releasing one releases all.",
		Example: app.Examples("What is held?", "vcnctl offer list"),
		Args:    app.ExactArgs(0, "no arguments"),
		RunE: a.Run(func(ctx context.Context, _ []string) error {
			ask := func(c *client.Client) ([]api.Offer, error) { return c.HeldOffers(ctx) }
			return app.ShowList(ctx, a, "the list", ask, []string{"ID", "NAME", "PROJECT", "KIND", "START", "END", "WORKERS", "SHAPE", "HELD UNTIL", "COST"}, func(o api.Offer) []string {
				first, last, held := api.OfferPart{}, api.OfferPart{}, ""
				if len(o.Parts) > 0 {
					first, last = o.Parts[0], o.Parts[len(o.Parts)-1]
				}
				if o.Expires != nil {
					held = a.ClockTime(*o.Expires)
				}
				return []string{o.ID, o.Name, o.Project, o.Kind, a.ClockTime(first.Start), a.ClockTime(last.End), strconv.Itoa(o.Workers), app.ShapeText(o.Shape, o.Devices), held, o.Cost.Brief()}
			})
		}),
	}
}

func offerShowCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "show ID", Short: "Show a held offer", Long: "Shows an offer while it is held.",
		Example: app.Examples("What was it?", "vcnctl offer show ID"),
		Args:    app.ExactArgs(1, "the ID of an offer"),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			o, err := app.Ask(ctx, a, "the offer", func(c *client.Client) (api.Offer, error) { return c.Offer(ctx, args[0]) })
			if err != nil {
				return offerGone(err)
			}
			return a.Print(o, func() { showOffers(a, []api.Offer{o}); sayHowToTake(a, o, unnamed) })
		}),
	}
}

func offerReleaseCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "release ID", Short: "Give a hold back",
		Long:    "Gives the hold of an offer back before its time, and with it that of the other offers of its question.",
		Example: app.Examples("Give it back", "vcnctl offer release ID"),
		Args:    app.ExactArgs(1, "the ID of an offer"),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			_, err := app.Ask(ctx, a, "the release", func(c *client.Client) (struct{}, error) { return struct{}{}, releaseOffer(ctx, a, c, args[0]) })
			if err != nil {
				return offerGone(err)
			}
			return a.Print(struct {
				Released string `json:"released"`
			}{args[0]}, func() { fmt.Fprintf(a.Stdout, "Released the hold of %s.\n", app.OneLine(args[0])) })
		}),
	}
}

// releaseOffer keeps to --project. A host cannot tell that flag from the project of a context, which does not limit ids.
func releaseOffer(ctx context.Context, a *app.App, c *client.Client, id string) error {
	if project := a.Flags.Project; a.Flags.ProjectGiven && project != "" {
		o, err := c.Offer(ctx, id)
		if err != nil {
			return err
		}
		if o.Project != project {
			return app.Conflict(fmt.Sprintf("the offer %s is of project %s, not of %s", o.ID, o.Project, project), "Nothing was released. See those of "+project+": vcnctl offer list --project "+project)
		}
	}
	return c.ReleaseOffer(ctx, id)
}

// offerGone says what to do about an offer that is not there, instead of what
// helps with reservations.
func offerGone(err error) error {
	if p, ok := err.(*api.Problem); ok && p.Code == api.CodeNotFound && p.Next == "" {
		p.Next = "Offers end with their hold. Ask again with: vcnctl when"
	}
	return err
}
