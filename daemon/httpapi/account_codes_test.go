package httpapi_test

import (
	"bytes"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
)

// codeFor makes a code for one account of the reservation lab.
func (w *world) codeFor(account string) api.KeyCode {
	l := decode[api.List[api.KeyCode]](w.t, w.op("POST", api.PathReservations+"/lab/codes", `{"accounts":[{"name":"`+account+`"}]}`), 201)
	return l.Items[0]
}

func TestPeopleSetTheirKeyWithACode(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	ctx, c := t.Context(), newClient(t, w, w.token(api.TokenProject, "studio").Secret)
	lab := w.reserve(controltest.Spec("lab", 1))
	ask := api.CodesRequest{Accounts: []api.CodeAccount{{Name: "anna", Admin: true}, {Name: "ben"}}}
	old := must[[]api.KeyCode](t)(c.CreateCodes(ctx, "lab", ask))[0]
	codes := must[[]api.KeyCode](t)(c.CreateCodes(ctx, "lab", ask))
	if len(codes) != 2 || codes[0].Account != "anna" || !codes[0].Admin || !codes[0].Expires.Equal(lab.End) {
		t.Fatalf("the codes are %+v", codes)
	}
	if _, err := newClient(t, w, w.token(api.TokenProject, "forge").Secret).CreateCodes(ctx, lab.ID, ask); codeOf(err) != api.CodeNotFound {
		t.Errorf("another project makes codes: %v", err)
	}
	for _, k := range must[[]api.KeyCode](t)(c.Codes(ctx, "lab")) {
		if k.Code != "" || !k.Expires.Equal(lab.End) {
			t.Errorf("listed: %+v", k)
		}
	}
	if p := w.ask(controltest.HostID(1), old.Code, "PUT", api.PathKey, `{"keys":[]}`).problem(t); p.Status != http.StatusUnauthorized {
		t.Errorf("a code that was replaced: %+v", p)
	}
	anna, key := newClient(t, w, codes[0].Code), api.KeyRequest{Keys: lab.Spec.Users[0].Keys}
	if k := must[api.KeyAnswer](t)(anna.SetKey(ctx, key)); k.Account != "anna" || k.Cluster != "lab" || !k.End.Equal(lab.End) {
		t.Errorf("the key is set on %+v", k)
	}
	if err := c.RevokeCode(ctx, "lab", "ben"); err != nil {
		t.Fatal(err)
	}
	for i, k := range codes { // one is used, one revoked
		a := w.ask(controltest.HostID(1), k.Code, "PUT", api.PathKey, key)
		if p := a.problem(t); p.Status != http.StatusUnauthorized || !strings.Contains(p.Next, "ask the owner of the cluster") {
			t.Errorf("code %d again: %+v", i, p)
		}
		text, err := api.ParseToken(k.Code)
		if err != nil || bytes.Contains(a.body, []byte(text.Secret)) || strings.Contains(w.log.String(), text.Secret) {
			t.Errorf("the secret of code %d is in an answer or in the log, or there is none (%v)", i, err)
		}
	}
	if l := must[[]api.KeyCode](t)(c.Codes(ctx, "lab")); len(l) != 0 {
		t.Errorf("codes are left: %+v", l)
	}
}

func TestAnswerToACodeSaysWhetherTheFrontendHasTheAccount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, controltest.Options{}, 1)
		key := api.KeyRequest{Keys: w.reserve(controltest.Spec("lab", 1)).Spec.Users[0].Keys}
		w.rig.Settle()
		for _, c := range []struct {
			account, want string
			report        func()
		}{
			{"anna", api.ConfigCurrent, w.rig.SettleOnce},
			{"ben", api.ConfigUpdating, func() {}},
			{"carl", api.ConfigFailed, func() {
				w.rig.ReportNodes(func(o *model.Object) { o.Config, o.Message = api.ConfigFailed, "No space left on device" })
			}},
		} {
			code := w.codeFor(c.account).Code
			time.AfterFunc(time.Second, c.report)
			k := decode[api.KeyAnswer](t, w.ask(controltest.HostID(0), code, "PUT", api.PathKey, key), 200)
			if k.Config != c.want || (k.Advice() == "") != (c.want == api.ConfigCurrent) {
				t.Errorf("%s is told %q: %q, want %s", c.account, k.Config, k.Advice(), c.want)
			}
			synctest.Wait()
		}
	})
}
