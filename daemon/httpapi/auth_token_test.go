package httpapi_test

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/fsm"
)

func TestRefusalNamesTheShortPoolAndAnOperatorEnlargesIt(t *testing.T) {
	w := newWorld(t, controltest.Options{Pools: fsm.Pools{VLANFirst: 100, VLANLast: 199, Subnets: "10.64.0.0/12", SubnetBits: 24,
		PublicFirst: "192.0.2.10", PublicLast: "192.0.2.10", PublicBits: 24, MACPrefix: "02:76:63"}}, 2)
	w.reserve(later("one", "studio", 1, time.Hour, "1h"))
	second := later("two", "studio", 1, time.Hour, "1h")
	p := w.op("POST", api.PathReservations, second).problem(t)
	if !strings.Contains(fmt.Sprint(p.Reasons), "all 1 public addresses are taken") || !strings.Contains(p.Next, "vcnctl pool add") {
		t.Errorf("the refusal says %q, %q", p.Reasons, p.Next)
	}
	more := api.PoolRequest{PublicPool: "192.0.2.20-192.0.2.29/24"}
	if p := w.op("POST", api.PathPools, api.PoolRequest{PublicPool: "192.0.2.20"}).problem(t); len(p.Errors) != 1 || p.Errors[0].Field != "publicPool" {
		t.Errorf("half a range: %+v", p)
	}
	decode[api.List[api.Pool]](t, w.ask(controltest.HostID(1), w.rig.Operator, "POST", api.PathPools, more), 200)
	w.reserve(second)
	if got := decode[api.List[api.Pool]](t, w.op("GET", api.PathPools, nil), 200).Items[2]; got.Size != 11 || got.Free != 11 || got.Booked != 2 || len(got.Ranges) != 2 {
		t.Errorf("the pool of public addresses is %+v", got)
	}
	if p := w.op("POST", api.PathPools+"/remove", more).problem(t); p.Code != api.CodeConflict || !strings.Contains(p.Detail, "2 clusters are booked") {
		t.Errorf("a range that is promised is removed: %+v", p)
	}
}

func TestOnlyAVoterGetsAnOperatorsToken(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	leader, voter, other := controltest.HostID(0), controltest.HostID(1), controltest.HostID(2)
	w.follower = other
	ask := func(from, to string, header ...string) answer {
		req, _ := http.NewRequestWithContext(t.Context(), "POST", "https://"+to+httpapi.PathOperatorToken, strings.NewReader(`{"kind":"operator"}`))
		for i := 0; i < len(header); i += 2 {
			req.Header.Set(header[i], header[i+1])
		}
		res, err := w.hosts[from].HTTPClient(to).Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		body, _ := io.ReadAll(res.Body)
		return answer{res.StatusCode, res.Header, body}
	}
	for _, host := range []string{leader, voter} {
		token := decode[api.Token](t, ask(host, host), 200)
		decode[api.List[api.Host]](t, w.ask(leader, token.Secret, "GET", api.PathHosts, nil), 200)
	}
	w.unchanged(func() {
		for name, a := range map[string]answer{
			"by itself":          ask(other, other),
			"at the leader":      ask(other, leader),
			"by way of a voter":  ask(other, voter),
			"in a voter's place": ask(other, leader, api.HeaderForwarded, other, "X-Vcn-Sender", voter),
		} {
			if p := a.problem(t); p.Code != api.CodeForbidden {
				t.Errorf("a host that does not vote asks %s: %+v", name, p)
			}
		}
	})
}

func TestStatusWarnsWeeksBeforeTheLastOperatorsTokenEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, controltest.Options{}, 1)
		first := decode[api.Token](t, w.op("GET", api.PathTokens+"/self", nil), 200)
		warned := func() bool {
			return strings.Contains(fmt.Sprint(decode[api.Status](t, w.op("GET", api.PathStatus, nil), 200).Warnings), "last operator's token ends")
		}
		time.Sleep(time.Until(first.Expires) - 50*24*time.Hour)
		if warned() {
			t.Error("status warns seven weeks ahead")
		}
		time.Sleep(20 * 24 * time.Hour)
		w.token(api.TokenProject, "studio")
		if !warned() {
			t.Error("status does not warn a month ahead")
		}
		w.token(api.TokenOperator, "")
		if warned() {
			t.Error("status warns although there is a new token")
		}
	})
}
