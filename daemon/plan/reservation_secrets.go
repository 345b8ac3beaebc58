package plan

import (
	"crypto/rand"
	"fmt"
	"io"
	"uuid"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/rolls"
)

// chapLength is the length of a CHAP user's name and of a CHAP secret.
const chapLength = 16

// chapAlphabet has 64 characters, so that the low six bits of a random byte choose one evenly.
// libvirt takes no others in a user's name.
const chapAlphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"

// binding returns the random parts of a reservation: its secrets, and volumes for the nodes.
// Volumes that exist get new credentials. All of it travels in the command, so that Apply needs
// no randomness.
func (p *Planner) binding(r *model.Reservation, nodes []model.Node) (fsm.Binding, error) {
	var b fsm.Binding
	appliances := map[string]bool{}
	recipes := p.recipesInUse(r)
	for i := range nodes {
		n := &nodes[i]
		v, err := newVolume(r.ID, n)
		if err != nil {
			return b, err
		}
		b.Volumes = append(b.Volumes, v)
		if appliances[n.Appliance] {
			continue
		}
		appliances[n.Appliance] = true
		res, err := p.recipes.resolve(r.Project, systemOf(r.Spec.OS), r.Rolls, nil, n.Appliance)
		if err != nil {
			return b, fmt.Errorf("resolve rolls %v for %s: %w", r.Rolls, n.Appliance, err)
		}
		recipes = append(recipes, res.recipe)
	}
	var names []string
	for i := range nodes {
		names = append(names, nodes[i].Name)
	}
	secrets, err := rolls.MakeSecrets(recipes, names, accountNames(r), rand.Reader)
	if err != nil {
		return b, fmt.Errorf("make secrets: %w", err)
	}
	b.Secrets = secrets
	return b, nil
}

// accountSecrets makes the secrets of the accounts that a running cluster gets. The state keeps
// those that it has already.
func (p *Planner) accountSecrets(r *model.Reservation) (fsm.Binding, error) {
	var b fsm.Binding
	res, err := p.recipes.resolve(r.Project, systemOf(r.Spec.OS), r.Rolls, nil, api.FrontendName)
	if err != nil {
		return b, fmt.Errorf("resolve rolls %v: %w", r.Rolls, err)
	}
	if b.Secrets, err = rolls.MakeSecrets(append(p.recipesInUse(r), res.recipe), nil, accountNames(r), rand.Reader); err != nil {
		return b, fmt.Errorf("make secrets: %w", err)
	}
	return b, nil
}

func accountNames(r *model.Reservation) []string {
	var out []string
	for _, u := range r.Users {
		if !u.Gone {
			out = append(out, u.Name)
		}
	}
	return out
}

func newVolume(reservation string, n *model.Node) (model.Volume, error) {
	v := model.Volume{Reservation: reservation, Node: n.Name, Disk: model.Disk{ID: n.Volume}}
	if v.ID == "" {
		v.ID = "v-" + uuid.NewV7().String()
	}
	chap, err := randomText(2 * chapLength)
	if err != nil {
		return v, fmt.Errorf("make CHAP secret: %w", err)
	}
	v.User, v.Secret = chap[:chapLength], chap[chapLength:]
	return v, nil
}

// NewDisks returns volumes for nodes that lose theirs: with new ids and credentials.
func NewDisks(reservation string, nodes []string) ([]model.Volume, error) {
	vols := make([]model.Volume, len(nodes))
	for i, name := range nodes {
		var err error
		if vols[i], err = newVolume(reservation, &model.Node{Name: name}); err != nil {
			return nil, err
		}
	}
	return vols, nil
}

// randomText returns n random characters of chapAlphabet, six bits each.
func randomText(n int) (string, error) {
	b := make([]byte, n)
	if _, err := io.ReadFull(rand.Reader, b); err != nil {
		return "", fmt.Errorf("read random bytes: %w", err)
	}
	for i := range b {
		b[i] = chapAlphabet[b[i]&63]
	}
	return string(b), nil
}
