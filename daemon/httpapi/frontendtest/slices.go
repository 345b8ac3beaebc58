package frontendtest

import (
	"context"
	"sync"
	"time"

	"vcn/api"
)

// Slices reports two accounts for each frontend. alice is at her limits until her programs are ended.
type Slices struct{ ended sync.Map }

// AccountUsage implements httpapi.Slices.
func (s *Slices) AccountUsage(_ context.Context, reservation string) ([]api.AccountUsage, error) {
	calm := api.AccountUsage{Account: "max-schmidt", MemoryShareBytes: 400 << 20, TasksMax: 1749, HomeBytes: 20 << 20, HomeQuotaBytes: 1 << 30}
	u := calm
	u.Account = "alice"
	if _, ended := s.ended.Load(reservation + u.Account); !ended {
		u.MemoryBytes, u.Tasks, u.CPUPercent, u.Near = 600<<20, 31, 98, []api.AccountLimit{api.AccountMemory}
		u.Exceeded, u.ExceededAt = api.AccountTasks, time.Now()
	}
	return []api.AccountUsage{calm, u}, nil
}

// EndPrograms implements httpapi.Slices.
func (s *Slices) EndPrograms(_ context.Context, reservation, account string) error {
	s.ended.Store(reservation+account, true)
	return nil
}
