package bootstrap

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"time"

	"vcn/api"
	"vcn/cluster"
	"vcn/daemon/config"
	"vcn/daemon/httpapi"
	"vcn/daemon/identity"
)

const (
	tokenTimeMax        = 30 * time.Second
	tokenAnswerBytesMax = 64 << 10
)

// ErrRefused says that this host may not have an operator's token, so that trying again is useless.
var ErrRefused = errors.New("no operator's token for this host")

// TokenOptions are those of an operator whose token is lost.
type TokenOptions struct {
	For  string // its life; empty: a year
	File string // a new file for it; empty: the caller shows it
}

// OperatorToken asks the vcnd of this host for a new operator's token. The host's key is the proof,
// so only root can do it. The leader grants it to voters alone.
func OperatorToken(ctx context.Context, c config.Config, o TokenOptions) (t api.Token, err error) {
	req := api.TokenRequest{Kind: api.TokenOperator, For: o.For, Note: "made by vcnd token on " + c.Name}
	if wrong := req.Defaults().Validate(); len(wrong) > 0 {
		return t, wrongFlag(wrong[0].Field, wrong[0].Value, wrong[0].Want)
	}
	if o.File != "" { // before a token exists that nobody would have
		if err := writeToken(o.File, ""); err != nil {
			return t, err
		}
		if err := os.Remove(o.File); err != nil {
			return t, err
		}
	}
	if t, err = askForToken(ctx, c, req); err != nil || o.File == "" {
		return t, err
	}
	return t, writeToken(o.File, t.Secret)
}

func askForToken(ctx context.Context, c config.Config, req api.TokenRequest) (t api.Token, err error) {
	id, err := identity.Load(c.DataDir)
	if err != nil {
		return t, err
	}
	conf, err := id.InquiryConfig(c, slog.New(slog.DiscardHandler))
	if err != nil {
		return t, err
	}
	self, err := cluster.Reach(conf, cluster.Server{HostID: id.HostID, Addr: c.Internal.Listen})
	if err != nil {
		return t, err
	}
	defer self.CloseIdleConnections()
	ctx, cancel := context.WithTimeout(ctx, tokenTimeMax)
	defer cancel()
	body, err := json.Marshal(req)
	if err != nil {
		return t, err
	}
	ask, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+id.HostID+httpapi.PathOperatorToken, bytes.NewReader(body))
	if err != nil {
		return t, err
	}
	res, err := self.RoundTrip(ask)
	if err != nil {
		return t, fmt.Errorf("vcnd does not answer on this host; start it (systemctl start vcnd): %w", err)
	}
	defer res.Body.Close()
	answer := json.NewDecoder(io.LimitReader(res.Body, tokenAnswerBytesMax))
	var p api.Problem
	switch {
	case res.StatusCode == http.StatusOK:
		return t, answer.Decode(&t)
	case answer.Decode(&p) != nil || p.Detail == "":
		return t, fmt.Errorf("vcnd answers %s: try again in a moment", res.Status)
	case p.Code == api.CodeForbidden:
		return t, fmt.Errorf("%w: %s; %s", ErrRefused, p.Detail, p.Next)
	}
	return t, fmt.Errorf("%s; %s", p.Detail, p.Next)
}
