package app

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"time"

	"vcn/api"
	"vcn/api/client"
)

// WantsSystemRoots reports whether the flag or the environment lets a token go to a server that is trusted by its name.
func (a *App) WantsSystemRoots() bool {
	set, _ := strconv.ParseBool(a.Getenv("VCN_SYSTEM_ROOTS")) // any other text means no
	return set || a.Flags.SystemRoots
}

// FetchTokenCA returns the CA of a token's site, and does not send the token.
//
// A reverse proxy cannot prove that it belongs to that CA. It only passes the CA's certificate on, which anybody could
// do under a name of their own. So a proxy counts only with a.SystemRoots, by which the user vouches for its name.
func (a *App) FetchTokenCA(ctx context.Context, hosts []string, token api.TokenText) ([]byte, error) {
	ca, pinErr := a.FetchAnyCA(ctx, hosts, token.CAFingerprint)
	if !errors.Is(pinErr, client.ErrWrongCluster) {
		return ca, pinErr
	}
	ca, err := a.fetchCAByName(ctx, hosts)
	isOurs := err == nil && isCAOf(ca, token)
	refusal := &api.Problem{Status: http.StatusMisdirectedRequest, Code: api.CodeWrongCluster}
	switch {
	case isOurs && a.SystemRoots:
		return ca, nil
	case isOurs:
		refusal.Detail = hosts[0] + " shows a certificate that this machine trusts, but none of the token's hosts; the token was not sent"
		refusal.Next = "If that is the name of your site's proxy, add --system-roots, or set VCN_SYSTEM_ROOTS=1"
	case !a.SystemRoots:
		return nil, pinErr
	case errors.Is(err, client.ErrWrongCluster):
		refusal.Detail = "this machine does not trust the certificate of " + hosts[0] + "; the token was not sent"
		refusal.Next = "Give the proxy by the name in its certificate, not by its address. This machine must trust the CA of that certificate"
	case err != nil:
		return nil, err
	default:
		refusal.Detail = "the token is of another cluster of hosts than " + hosts[0] + ", and was not sent"
	}
	return nil, refusal
}

// fetchCAByName asks a server that the system's roots verify for the CA of its hosts.
func (a *App) fetchCAByName(ctx context.Context, hosts []string) ([]byte, error) {
	dial, err := a.dial()
	if err != nil {
		return nil, err
	}
	config := client.Config{Hosts: hosts, SystemRoots: true, Dial: dial, Transport: a.Transport}
	if !a.SystemRoots {
		config.RetryFor = time.Nanosecond // the answer only improves an error
	}
	c, err := client.New(config)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	site, err := c.LoginSite(ctx)
	return []byte(site.CA), err
}
