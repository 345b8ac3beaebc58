package agent

import (
	"context"

	"vcn/hostops"
)

// OfStore completes the configuration of a shared store's agent, which has no machines and no networks.
func OfStore(c Config) Config {
	c.Domains, c.Networks = noDomains{}, noNetworks{}
	return c
}

// noDomains and noNetworks answer what an agent asks when none is assigned to it.
type (
	noDomains  struct{ hostops.Domains }
	noNetworks struct{ hostops.Networks }
)

func (noDomains) List(context.Context) ([]hostops.Domain, error)   { return nil, nil }
func (noDomains) Watch(context.Context) <-chan struct{}            { return nil }
func (noNetworks) List(context.Context) ([]hostops.Network, error) { return nil, nil }
