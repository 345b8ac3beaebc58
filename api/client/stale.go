package client

import (
	"net/http"
	"time"

	"vcn/api"
)

// Stale describes an answer that a host gave from its own state, because it reached no leader.
// Later changes may be missing from it.
type Stale struct {
	// Host is the address of the host that answered.
	Host string
	// LastChange is the time of the last change in that host's state. It is zero if the state has had none.
	LastChange time.Time
}

// reportStale calls Config.OnStale if an answer is stale.
func (c *Client) reportStale(req *http.Request, answer http.Header) {
	if c.onStale == nil || answer.Get(api.HeaderStale) == "" {
		return
	}
	lastChange, _ := time.Parse(time.RFC3339, answer.Get(api.HeaderStateTime)) // zero without the header
	c.onStale(Stale{Host: "https://" + req.URL.Host, LastChange: lastChange})
}
