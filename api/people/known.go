package people

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"vcn/api"
)

// Known is what a cluster has before a list is read. The zero value is a cluster without accounts.
type Known struct {
	Spec  []api.User    // accounts that stand beside the list, such as that of whoever reserves
	Users []api.User    // accounts that the cluster has
	Codes []api.KeyCode // that nobody has used yet
	Homes []api.Home    // of removed accounts, and on the data volume; the later one of an account counts
	// Apart says that namesakes get accounts of their own, from their addresses or student numbers. Without it
	// a list with namesakes is refused.
	Apart bool
	// HomesUnknown says that the data volume may have more homes.
	HomesUnknown bool
	// Rekey says that the keys of the list replace those of Users.
	Rekey bool
	// Links says that the people get personal links. Then nobody needs a key or a code: whoever has no
	// account is [New], and [Person.User] has [api.User.Link].
	Links bool
	// Layout is what the user says of the list's header and columns.
	Layout Layout
}

// Hosts are the calls of the API that this package makes. *client.Client has them.
type Hosts interface {
	Codes(ctx context.Context, ref string) ([]api.KeyCode, error)
	CreateCodes(ctx context.Context, ref string, r api.CodesRequest) ([]api.KeyCode, error)
	Release(ctx context.Context, ref string) (api.Reservation, error)
	Reservations(ctx context.Context, project string, all bool) ([]api.Reservation, error)
	Volume(ctx context.Context, ref, project string) (api.Volume, error)
}

// OfSpec asks what is known of the clusters that a specification would make: the homes on its data
// volume, or, with each, the people who have their cluster already.
func OfSpec(ctx context.Context, hosts Hosts, spec api.Spec, each bool) (Known, error) {
	k := Known{Spec: spec.Users}
	if each {
		return k, k.addClusters(ctx, hosts, spec)
	}
	return k, k.addVolume(ctx, hosts, spec.Project, spec.Volumes)
}

// OfCluster asks what is known of a cluster.
func OfCluster(ctx context.Context, hosts Hosts, r api.Reservation) (Known, error) {
	k := Known{Users: r.Spec.Users}
	err := k.addVolume(ctx, hosts, r.Project, r.Spec.Mounts())
	k.Homes = append(k.Homes, r.Removed...)
	if err == nil {
		err = k.addCodes(ctx, hosts, r.ID)
	}
	return k, err
}

func (k *Known) addCodes(ctx context.Context, hosts Hosts, id string) error {
	codes, err := hosts.Codes(ctx, id)
	k.Codes = append(k.Codes, codes...)
	return err
}

func (k *Known) addVolume(ctx context.Context, hosts Hosts, project string, mounts []api.VolumeMount) error {
	i := slices.IndexFunc(mounts, func(m api.VolumeMount) bool { return m.Mount == api.HomeMount })
	if i < 0 {
		return nil
	}
	v, err := hosts.Volume(ctx, mounts[i].Name, project)
	k.Homes, k.HomesUnknown = v.Homes, v.HomesUnknown
	if p, ok := errors.AsType[*api.Problem](err); ok && p.Code == api.CodeNotFound {
		return nil // the booking reports the missing volume
	}
	return err
}

// addClusters adds the owners of the clusters NAME-ACCOUNT.
func (k *Known) addClusters(ctx context.Context, hosts Hosts, spec api.Spec) error {
	all, err := hosts.Reservations(ctx, spec.Project, false)
	for _, r := range all {
		account, ok := strings.CutPrefix(r.Name, spec.Name+"-")
		if !ok || r.Series == "" || err != nil {
			continue
		}
		if i := slices.IndexFunc(r.Spec.Users, func(u api.User) bool { return spec.EachName(u.Name) == r.Name }); i >= 0 {
			k.Users = append(k.Users, r.Spec.Users[i])
			continue
		}
		var own Known
		err = own.addCodes(ctx, hosts, r.ID)
		if i := slices.IndexFunc(own.Codes, func(c api.KeyCode) bool { return spec.EachName(c.Account) == r.Name }); i >= 0 {
			k.Codes = append(k.Codes, own.Codes[i])
		} else {
			k.Codes = append(k.Codes, api.KeyCode{Account: account})
		}
	}
	return err
}

// kind says where a holder is known from.
type kind int

const (
	ofHome kind = iota
	ofCode
	ofUser
	ofSpec
)

// holder is whoever has an account, its code or its home.
type holder struct {
	api.Home
	kind kind
}

// holders finds them by their accounts, and by their logins, addresses, numbers and keys.
type holders struct {
	byAccount map[string]*holder
	byMark    map[string][]*holder
}

// sharersMax bounds how many holders one mark leads to. A mark that more of them share says nothing.
const sharersMax = 8

func (k Known) holders() holders {
	all := holders{map[string]*holder{}, map[string][]*holder{}}
	var order []*holder
	add := func(h api.Home, from kind) {
		if had := all.byAccount[h.Account]; had != nil {
			h.Person = cmp.Or(h.Person, had.Person)
			*had = holder{h, from}
			return
		}
		order = append(order, &holder{h, from})
		all.byAccount[h.Account] = order[len(order)-1]
	}
	for _, h := range k.Homes {
		add(h, ofHome)
	}
	for _, c := range k.Codes {
		add(api.Home{Account: c.Account, Admin: c.Admin, Person: c.Person}, ofCode)
	}
	for _, u := range k.Users {
		add(u.Home(), ofUser)
	}
	for _, u := range k.Spec {
		add(u.Home(), ofSpec)
	}
	slices.SortStableFunc(order, func(a, b *holder) int { return cmp.Compare(b.kind, a.kind) })
	for _, h := range order {
		for _, m := range marksOf(h.Person, h.Keys) {
			if len(all.byMark[m]) < sharersMax {
				all.byMark[m] = append(all.byMark[m], h)
			}
		}
	}
	return all
}

func marksOf(p api.Identity, fingerprints []string) []string {
	marks := []string{strings.ToLower(p.Login), strings.ToLower(p.Mail), plainNumber(p.Number)}
	return append(slices.DeleteFunc(marks, func(m string) bool { return m == "" }), fingerprints...)
}

// sureOf returns the holder that has more in common with a person than a name.
func (all holders) sureOf(p *Person) *holder {
	for _, account := range []string{p.Account, p.former.account} {
		if h := all.byAccount[account]; h != nil && h.is(p, h.sharedKeys(p) > 0) {
			return h
		}
	}
	// Under another name one key is not enough: a tutor's key may be in every row.
	first := api.User{Keys: p.Keys[:min(1, len(p.Keys))]}.Home()
	for _, m := range marksOf(p.Identity(), first.Keys) {
		for _, h := range all.byMark[m] {
			if h.is(p, len(p.Keys) > 0 && h.sharedKeys(p) == len(p.Keys)) {
				return h
			}
		}
	}
	return nil
}

// is reports whether a holder is this person. byKeys says that their keys speak for it.
func (h *holder) is(p *Person, byKeys bool) bool {
	m := match(p.Identity(), h.Person)
	if m.login == equal {
		return m.alike || m.mail == equal || m.number == equal
	}
	if h.kind == ofUser && m.mail == equal && m.login == unknown && p.Name != "" && p.Name == h.Person.Name {
		return true // the list may correct the number
	}
	return m.alike && (m.number == equal || m.number == unknown && m.login == unknown && (m.mail == equal || byKeys))
}

// formerOf returns the holder that a former version made of a person's row. claimed has the accounts
// that are others' for sure.
func (all holders) formerOf(p *Person, claimed map[string]bool) *holder {
	f := p.former
	for _, account := range []string{f.account, f.byNumber, f.plain} {
		h := all.byAccount[account]
		switch {
		case h == nil || !h.unrecorded():
		case !h.mayBe(p) && account != f.account: // with the very account, other keys end in a refusal
		case account == p.Account:
			return h
		case !claimed[account] && (!f.byOrder || account != f.account || h.kind != ofHome): // two homes may be swapped
			return h
		}
	}
	return nil
}

// unrecorded is true of a holder that a list may have made, and that has no person.
func (h *holder) unrecorded() bool {
	return h.Person == api.Identity{} && h.kind != ofSpec && !h.Erased
}

// mayBe is true of an unrecorded holder whose keys do not speak against a person.
func (h *holder) mayBe(p *Person) bool {
	return h.unrecorded() && (len(p.Keys) == 0 || len(h.Keys) == 0 || h.sharedKeys(p) > 0)
}

// sharedKeys counts the keys of a person that the holder has.
func (h *holder) sharedKeys(p *Person) int {
	n := 0
	for _, k := range p.Keys {
		if slices.Contains(h.Keys, api.KeyFingerprint(k)) {
			n++
		}
	}
	return n
}

// whose says that an account is not free.
func (h *holder) whose() string {
	what := map[kind]string{ofHome: "the home", ofCode: "the code for", ofUser: "the account", ofSpec: "the account"}[h.kind]
	p := h.Person
	who := slices.DeleteFunc([]string{p.Name, p.Login, p.Mail, p.Number}, func(part string) bool { return part == "" })
	if h.Erased {
		who = []string{"whose name and address are erased"}
	} else if len(who) == 0 {
		who = []string{"with other keys"}
	}
	return fmt.Sprintf("%s %s is that of a namesake (%s)", what, h.Account, strings.Join(who, ", "))
}
