package config

import (
	"fmt"
	"net/netip"
	"time"

	"vcn/api"
)

// Rate bounds requests. After a quiet time, as many may come at once as in 30 seconds.
type Rate struct {
	// PerCaller is the requests a second of one person or token. Those of one address without a valid
	// token count as one caller's; default 200.
	PerCaller int `json:"perCaller,omitempty"`
	// PerAddress is the requests a second of all valid tokens at one address; default 2000.
	PerAddress int `json:"perAddress,omitempty"`
}

// Audit bounds the copy of the audit trail that each Raft peer keeps.
type Audit struct {
	// Keep is how long entries are kept, at least 1d; default 400d.
	Keep string `json:"keep,omitempty"`
	// Size bounds the entries; beyond it the oldest go before their time. At least 64MiB; default 8GiB.
	Size api.Quantity `json:"size,omitempty"`
}

// KeepFor returns Keep of a configuration that was checked; 0 for the default.
func (a Audit) KeepFor() time.Duration {
	d, _ := api.ParseDuration(a.Keep)
	return d
}

// ProxyNetworks returns Proxies; an entry that check refuses is not valid.
func (c *Config) ProxyNetworks() (out []netip.Prefix) {
	for _, text := range c.Proxies {
		network, _ := netip.ParsePrefix(text)
		if a, err := netip.ParseAddr(text); err == nil {
			network = netip.PrefixFrom(a, a.BitLen())
		}
		out = append(out, network)
	}
	return out
}

func (c *Config) checkRateAndAudit(bad func(field string, value any, want string)) {
	for i, network := range c.ProxyNetworks() {
		if !network.IsValid() {
			bad(fmt.Sprintf("proxies[%d]", i), c.Proxies[i], "an address or a network, such as 10.0.0.8 or 10.0.0.8/30")
		}
	}
	const rateMax, rateWant = 1_000_000, "requests a second, from 1 to 1000000"
	if c.Rate.PerCaller < 0 || c.Rate.PerCaller > rateMax {
		bad("rate.perCaller", c.Rate.PerCaller, rateWant)
	}
	if c.Rate.PerAddress < 0 || c.Rate.PerAddress > rateMax {
		bad("rate.perAddress", c.Rate.PerAddress, rateWant)
	}
	if c.Audit.Keep != "" && c.Audit.KeepFor() < 24*time.Hour {
		bad("audit.keep", c.Audit.Keep, "a length of at least 1d, such as 400d")
	}
	if c.Audit.Size != 0 && c.Audit.Size < 64<<20 {
		bad("audit.size", c.Audit.Size, "at least 64MiB, such as 8GiB")
	}
}
