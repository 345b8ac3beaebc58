package control

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"vcn/api"
	"vcn/api/warning"
	"vcn/fsm/model"
)

const (
	// cephAnswerMax bounds the questions about one host.
	cephAnswerMax = 20 * time.Second
	// cephRefusalLasts is how long Ceph is not asked again after a refusal. Its consent is never kept.
	cephRefusalLasts = 10 * time.Second
)

// cephAnswer is what Ceph has said about stopping the daemons of a host.
type cephAnswer struct {
	reboot  string // for which it was asked
	at      time.Time
	refusal string
	warning string // why it could not be asked
}

// cephAnswers keeps the last answer for each host. It is safe for concurrent use.
type cephAnswers struct {
	mu     sync.Mutex
	byHost map[string]cephAnswer
}

// last returns the last answer for the present reboot of a host; zero if there is none.
func (a *cephAnswers) last(h *model.Host) cephAnswer {
	a.mu.Lock()
	defer a.mu.Unlock()
	if answer := a.byHost[h.ID]; answer.reboot == h.Reboot.ID && len(h.CephDaemons) > 0 {
		return answer
	}
	return cephAnswer{}
}

func (a *cephAnswers) keep(h *model.Host, answer cephAnswer) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.byHost == nil {
		a.byHost = map[string]cephAnswer{}
	}
	answer.reboot, answer.at = h.Reboot.ID, time.Now()
	a.byHost[h.ID] = answer
}

func (c *Control) askCeph(ctx context.Context, h *model.Host) (answer cephAnswer) {
	ctx, cancel := context.WithTimeout(ctx, cephAnswerMax)
	defer cancel()
	err := errors.New("the host that leads has no section ceph")
	if c.cfg.AskCeph != nil {
		answer.refusal, err = c.cfg.AskCeph(ctx, h.CephDaemons)
	}
	if err != nil {
		answer.warning = "hosts reboot although vcn cannot know whether Ceph can spare their daemons: " + err.Error()
	}
	return answer
}

// whyCephNeeds says why Ceph cannot spare the daemons of a host that is to reboot. It returns "" if Ceph has just
// agreed, or may not be asked.
func (c *Control) whyCephNeeds(ctx context.Context, h *model.Host) string {
	if len(h.CephDaemons) == 0 {
		return ""
	}
	if last := c.cephAnswers.last(h); last.refusal != "" && time.Since(last.at) < cephRefusalLasts {
		return last.refusal
	}
	answer := c.askCeph(ctx, h)
	if answer.warning != "" {
		c.cfg.Log.Warn(answer.warning, "peer", h.Name)
	}
	c.cephAnswers.keep(h, answer)
	return answer.refusal
}

// cephWarnings says what Ceph means for a new plan. It asks about one host only, because each question takes a second.
func (c *Control) cephWarnings(ctx context.Context, hosts []model.Host) []api.Warning {
	i := slices.IndexFunc(hosts, func(h model.Host) bool { return len(h.CephDaemons) > 0 })
	if i < 0 {
		return nil
	}
	switch answer := c.askCeph(ctx, &hosts[i]); {
	case answer.refusal != "":
		return []api.Warning{warning.RebootBehindCeph(hosts[i].Name, answer.refusal)}
	case answer.warning != "":
		return []api.Warning{warning.CephNotAsked(answer.warning)}
	}
	return nil
}
