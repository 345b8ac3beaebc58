package reservation

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/people"
	"vcn/cli/access"
	"vcn/cli/app"
)

// What the note says of people who have an account, or who are to set their key with a code.
const (
	hasAccount = "has it already"
	needsCode  = "gets a code"
	hasCode    = "has a code"
)

var placeNotes = map[people.Place]string{people.Has: hasAccount, people.Keyless: needsCode, people.Waits: hasCode}

// codeBytesMax bounds what is read of a code: its text has about 250 bytes.
const codeBytesMax = 4096

const codesFlagText = "make one-time codes for people without a key, with which they set it themselves"

func accountExists(cluster, account string) error {
	return app.Usage(cluster+" has an account "+account+" already", "To give it other keys: vcnctl user key "+cluster+" "+account+" --key FILE")
}

// wanted returns the accounts of the people who need a code.
func (l userList) wanted() []api.CodeAccount {
	var out []api.CodeAccount
	for _, p := range l.people {
		if p.place == people.Keyless {
			out = append(out, api.CodeAccount{Name: p.Account, Admin: p.admin, Person: p.identity})
		}
	}
	return out
}

// give notes a code with its owner.
func (l userList) give(k api.KeyCode, host string) {
	for i := range l.people {
		if p := &l.people[i]; p.Account == k.Account {
			p.withOneTime = withOneTime{k.Code, fmt.Sprintf("vcnctl key set --host %s %s", host, k.Code), &k.Expires}
		}
	}
}

// changeCodes makes the codes that people of the list need on a cluster, and ends those of people who
// have left it. The same command does the rest if this fails.
func changeCodes(ctx context.Context, a *app.App, c *client.Client, r api.Reservation) (err error) {
	defer func() {
		if err != nil {
			a.Note("the accounts of %s are as asked, but its codes are not; run the command again, and add --new-codes to vcnctl user add if somebody has a code that was never shown", r.Name)
		}
	}()
	for _, account := range givenList(a).left {
		if err := c.RevokeCode(ctx, r.ID, account); err != nil {
			return err
		}
	}
	accounts := givenList(a).wanted()
	if len(accounts) == 0 {
		return nil
	}
	codes, err := c.CreateCodes(ctx, r.ID, api.CodesRequest{Accounts: accounts})
	for _, k := range codes {
		givenList(a).give(k, c.Current())
	}
	return err
}

// changeOnlyCodes answers a command by which no account changes.
func changeOnlyCodes(ctx context.Context, a *app.App, c *client.Client, r api.Reservation, answer any) error {
	if err := changeCodes(ctx, a, c, r); err != nil {
		return err
	}
	return a.Print(answer, func() { fmt.Fprintf(a.Stdout, "%s: 0 new accounts, %d new codes.\n", r.Name, givenList(a).codes()) })
}

// bookWithCodes books with reserve, which returns the reservations by their start. For a list of
// people it makes the links or the codes, too, and leaves no booking if the codes fail.
func bookWithCodes(ctx context.Context, a *app.App, c *client.Client, reserve func(context.Context) ([]api.Reservation, error)) error {
	if len(givenList(a).people) == 0 {
		_, err := reserve(ctx)
		return err
	}
	course := givenList(a).spec.Name
	codes, err := people.Book(ctx, c, people.Booking{Spec: givenList(a).spec, Codes: givenList(a).wanted(), Reserve: func(ctx context.Context) ([]api.Reservation, error) {
		made, err := reserve(ctx)
		if err == nil && len(made) > 0 {
			course = made[0].Course()
		}
		return made, err
	}})
	if err == nil {
		err = settleList(ctx, a, c, course, givenList(a).spec.Name)
	}
	for _, k := range codes {
		givenList(a).give(k.KeyCode, c.Current())
	}
	var left *people.LeftError
	if errors.As(err, &left) {
		a.Note("still booked, perhaps without codes: %s. Release it with: vcnctl release %s", app.SomeOf(left.Names), left.Names[0])
	} else if errors.Is(err, people.ErrUndone) {
		a.Note("nothing is booked: the booking was released again, as the command could not finish")
	}
	return err
}

// unknownEnd is true if a booking was interrupted, and nobody has said what became of it.
func unknownEnd(ctx context.Context, err error) bool {
	var left *people.LeftError
	return ctx.Err() != nil && !errors.Is(err, people.ErrUndone) && !errors.As(err, &left)
}

// codes counts the people who got a code now.
func (l userList) codes() int {
	n := 0
	for _, p := range l.people {
		if p.Code != "" {
			n++
		}
	}
	return n
}

// showCodes tells people what to send to whom.
func showCodes(a *app.App) {
	if givenList(a).codes() == 0 {
		return
	}
	fmt.Fprintln(a.Stdout, "\nSend each of these people their own command, and nobody else's. It sets their key, once:")
	for _, p := range givenList(a).people {
		if p.Code != "" {
			who := p.Account
			if p.Person != p.Account {
				who = fmt.Sprintf("%s (%s)", app.OneLine(p.Person), p.Account)
			}
			fmt.Fprintf(a.Stdout, "\n%s, until %s\n  %s\n", who, a.ClockTime(*p.Expires), p.Command)
		}
	}
}

// showWaiting says who has a code and no account yet.
func showWaiting(a *app.App, codes []api.KeyCode) {
	if len(codes) == 0 {
		return
	}
	fmt.Fprintln(a.Stdout)
	rows := make([][]string, len(codes))
	for i, k := range codes {
		rows[i] = []string{k.Account, a.ClockTime(k.Expires)}
	}
	fmt.Fprint(a.Stdout, app.RenderTable([]string{"HAS SET NO KEY YET", "CODE ENDS"}, rows))
}

func KeyCommand(a *app.App) *cobra.Command {
	return app.Group("key", "Set the ssh key of your own new account",
		"For people who got a one-time code from the owner of a cluster.",
		app.Examples("With the code that you got", "vcnctl key set --host https://192.0.2.10:7443 vcn.key.…"),
		keySetCommand(a))
}

func keySetCommand(a *app.App) *cobra.Command {
	var keys []string
	c := &cobra.Command{
		Use: "set CODE", Short: "Set the ssh key of your own new account",
		Long: `Sets the ssh key with which you log in to a cluster. The code comes from the owner of
the cluster (vcnctl user add --codes), and works once. The account is there within
seconds, or when the cluster starts. If you have no key yet, make one: ssh-keygen -t ed25519

On a machine that you share, give - for CODE, and the code on stdin: others see the list
of processes.`,
		Example: app.Examples("Your usual key", "vcnctl key set --host https://192.0.2.10:7443 vcn.key.…",
			"Another one", "vcnctl key set --host https://192.0.2.10:7443 vcn.key.… --key laptop.pub"),
		Args: app.ExactArgs(1, "the CODE that you got"),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			text := args[0]
			if text == "-" {
				b, err := app.Interruptible(ctx, func() ([]byte, error) { return io.ReadAll(io.LimitReader(a.Stdin, codeBytesMax)) })
				if err != nil {
					return app.Usage("cannot read the code from stdin: "+err.Error(), "Give it after the command")
				}
				text = string(b)
			}
			code, err := api.ParseToken(text)
			if err != nil || code.Kind != api.TokenKey {
				return app.Usage("this is no one-time code: it begins with vcn.key. and has five dots", "Copy the whole command that you got")
			}
			own, err := access.ReadKeys(a, keys)
			if err != nil {
				return err
			}
			a.Flags.Token = code.String()
			k, err := app.Ask(ctx, a, "the key to be set", func(c *client.Client) (api.KeyAnswer, error) { return c.SetKey(ctx, api.KeyRequest{Keys: own}) })
			if err != nil {
				return err
			}
			if err := a.Print(k, func() { showKeySet(a, k) }); err != nil || k.Config != api.ConfigFailed {
				return err
			}
			return &api.Problem{Status: http.StatusConflict, Code: api.CodeConflict, Detail: "your key is set, and the frontend lacks your account"}
		}),
	}
	c.Flags().StringArrayVar(&keys, "key", nil, "file of an ssh public key; may be repeated (default: ~/.ssh/id_ed25519.pub, id_ecdsa.pub or id_rsa.pub)")
	return c
}

func showKeySet(a *app.App, k api.KeyAnswer) {
	fmt.Fprintf(a.Stdout, "Your account on %s is %s.\n", app.OneLine(k.Cluster), k.Account)
	if k.BehindNAT {
		fmt.Fprintf(a.Stdout, "It has no public address. Members of its project log in with: vcnctl ssh %s@%s\nOthers work in the browser, by a personal link from its owner.\n", k.Account, app.OneLine(k.Cluster))
		return
	}
	if k.Address != "" {
		fmt.Fprintf(a.Stdout, "Log in: ssh %s@%s\n", k.Account, k.Address)
		if k.HostKey != "" {
			fmt.Fprintf(a.Stdout, "Host key: %s\n", api.KeyFingerprint(k.HostKey))
		}
		if advice := k.Advice(); advice != "" {
			fmt.Fprintln(a.Stdout, app.OneLine(advice))
		}
		return
	}
	fmt.Fprintf(a.Stdout, "The cluster is there from %s to %s. Its owner can tell you its address then.\n", a.ClockTime(k.Start), a.ClockTime(k.End))
}

// withOneTime are the fields of somebody on a list who got a code.
type withOneTime struct {
	Code    string     `json:"code,omitempty"`
	Command string     `json:"command,omitempty"` // that sets the key with it
	Expires *time.Time `json:"expires,omitempty"`
}
