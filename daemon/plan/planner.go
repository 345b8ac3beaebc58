package plan

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/internal/calendar"
	"vcn/placement"
	"vcn/rolls"
)

// State is the replicated state.
type State interface{ View() *fsm.View }

// Config is what New needs.
type Config struct {
	State   State
	Catalog *rolls.Catalog // the rolls that come with vcn
	// Untellable returns what is wrong with receivers that can never be told anything.
	Untellable func(*api.Notify) []api.FieldError
	// Packages knows the Debian packages there are. Without it they are not checked.
	Packages Packages
	// Installed returns how many bytes the packages of an image take. Without it disks are not checked.
	Installed func(context.Context, rolls.Recipe) (int64, error)
	// Lead, if not zero, is the lead time of every reservation, whatever was measured.
	Lead time.Duration
	Log  *slog.Logger
}

// Planner plans on the latest state and on pending plans. Many goroutines may use it.
type Planner struct {
	state      State
	recipes    *recipes
	untellable func(*api.Notify) []api.FieldError
	packages   Packages
	installed  func(context.Context, rolls.Recipe) (int64, error)

	accountSizes accountMeter

	mu   sync.Mutex // of the fields below
	inv  inventory
	lead leads
}

// New returns a Planner.
func New(cfg Config) *Planner {
	return &Planner{state: cfg.State, recipes: newRecipes(cfg.Catalog, cfg.State, cfg.Log), untellable: cfg.Untellable, packages: cfg.Packages, installed: cfg.Installed, lead: leads{fixed: cfg.Lead}}
}

// On returns a planner like this one for another state, such as a trial. It has no pending plans.
func (p *Planner) On(state State) *Planner {
	return &Planner{state: state, recipes: p.recipes, untellable: p.untellable, packages: p.packages, installed: p.installed, lead: leads{fixed: p.lead.fixed}}
}

// Reset forgets all pending plans.
func (p *Planner) Reset() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.inv = inventory{}
}

// snapshot returns the state and a copy of the inventory, to be read without the lock.
func (p *Planner) snapshot() (*fsm.View, *placement.Inventory) {
	p.mu.Lock()
	defer p.mu.Unlock()
	v := p.state.View()
	return v, p.inv.sync(v).Clone()
}

// snapshotFor returns a snapshot without the offers that are held for the draft's name. The
// booking ends them, so they are not in its way. hold is the id of their hold, or "".
func (p *Planner) snapshotFor(d *draft, now time.Time) (v *fsm.View, inv *placement.Inventory, hold string) {
	v, inv = p.snapshot()
	hold, held := ownOffers(v, d, now)
	inv.Remove(held...)
	return v, inv, hold
}

// ownOffers returns the id of the hold that the draft's owner has for its name, and its bookings.
func ownOffers(v *fsm.View, d *draft, now time.Time) (hold string, held []calendar.Booking) {
	h, ok := v.HoldByName(d.spec.Project, d.owner, d.spec.Name)
	if !ok || !h.Expires.After(now) {
		return "", nil
	}
	return h.ID, v.BookingsOf(h.ID)
}

// leadOf returns the lead time of a draft. The lock is not held.
func (p *Planner) leadOf(v *fsm.View, d *draft, now time.Time) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.lead.of(v, d, now)
}
