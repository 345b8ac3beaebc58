package cli

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"rsc.io/script"

	"vcn/api"
	"vcn/cli/app"
	"vcn/cluster/pki"
	"vcn/fsm"
	"vcn/fsm/model"
)

// api shows and disturbs requests:
//
//	api asked          lists the requests
//	api forget         empties that list
//	api last [METHOD]  shows the last request
//	api busy           answers two requests with 503
//	api late           delays each long poll by ten seconds
//	api terse          takes the next step out of each refusal
//	api pages          answers for links to log in, which are a route of the web interface
//	api direct         undoes these
func (sc *scripted) api(_ *script.State, args []string) (string, string, error) {
	asked := sc.host.asked()
	switch args[0] {
	case "asked":
		return strings.Join(asked[sc.forgotten:], "\n") + "\n", "", nil
	case "forget":
		sc.forgotten = len(asked)
	case "last":
		for _, line := range slices.Backward(asked) {
			if len(args) == 1 || strings.HasPrefix(line, args[1]) {
				return sc.mask(line) + "\n", "", nil
			}
		}
	case "busy":
		sc.host.unavailable(2)
	case "late":
		sc.host.trouble.Store(new(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			if r.URL.Query().Has("wait") {
				time.Sleep(10 * time.Second)
			}
			next.ServeHTTP(w, r)
		}))
	case "terse":
		rewrite(sc.t, sc.host, "4.. .*", func(p *api.Problem) { p.Next = "" })
	case "pages":
		sc.host.trouble.Store(new(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			if r.Method != http.MethodPost || r.URL.Path != api.PathLoginLink {
				next.ServeHTTP(w, r)
				return
			}
			w.WriteHeader(http.StatusCreated)
			json.NewEncoder(w).Encode(api.LoginLink{Path: "/login?code=ONCE", Expires: time.Now().UTC().Add(time.Minute)})
		}))
	case "direct":
		sc.host.trouble.Store(nil)
	default:
		return "", "", script.ErrUsage
	}
	return "", "", nil
}

// site sets up what no command can:
//
//	site reports KIND END JSON  hosts report these fields of model.Object, for objects whose id has that end
//	site mended                 undoes that
//	site announces NAME PACKAGE  a restart of the cluster's frontend drops the package
//	site token ID [PROJECT]     makes a project's token, or a join token
//	site pinned                 all hosts have shown their keys
//	site dead|alive|silent|installs HOST
//	site warns HOST TEXT
//	site updates NAME PACKAGE   the cluster's images get an edition with a newer package
//	site adds NODE PATH         the node has a file of its owner
//	site full HOST              its store has 20MiB left
//	site keeps HOST             hosts stop, and this one keeps homes and a data volume that the state does not know
//	site restored HOST          the state is from a snapshot, and the host keeps two things
func (sc *scripted) site(s *script.State, args []string) (string, string, error) {
	h := sc.host
	args = append(args, "", "", "")
	host, _ := h.FSM.View().HostByName(args[1])
	switch args[0] {
	case "reports":
		h.agents.report(func(o *model.Object) {
			if o.Kind == args[1] && strings.HasSuffix(o.ID, args[2]) {
				json.Unmarshal([]byte(args[3]), o)
			}
		})
		return "", "", json.Unmarshal([]byte(args[3]), &model.Object{})
	case "announces":
		r, _ := h.FSM.View().ReservationByName("studio", args[1])
		h.AnnounceRestart(r.ID, args[2])
	case "mended":
		h.agents.mend()
	case "token":
		if args[2] == "" {
			h.token(api.TokenJoin, args[1], "", time.Hour)
		} else {
			h.token(api.TokenProject, args[1], args[2], time.Hour)
		}
	case "pinned":
		for _, host := range h.FSM.View().Hosts() {
			h.Apply(fsm.HostPinSet{Host: host.ID, Key: host.Name})
		}
	case model.HostDead, model.HostAlive:
		h.setStatus(host.ID, args[0])
	case "silent":
		h.locked(func() { h.silent = host.ID })
	case "installs":
		h.locked(func() { h.members[h.index(host.ID)].Installs = true })
	case "updates":
		r, _ := h.FSM.View().ReservationByName("studio", args[1])
		h.BuildUpdate(r.ID, args[2])
	case "adds":
		h.ReportAdditions(args[1], api.Addition{Kind: api.AdditionAdded, Name: args[2]})
	case "warns":
		h.locked(func() { h.members[h.index(host.ID)].Warnings = args[2:3] })
	case "full":
		host.Room = host.Room.Measured(int64(api.TiB), int64(20*api.MiB))
		h.Apply(fsm.HostRegister{Host: host})
	case "keeps":
		h.agents.stop()
		kept := func(id, name string) model.Object {
			return model.Object{Kind: model.KindVolume, ID: id, State: model.ObjKept, SizeBytes: 1 << 30, Label: model.DiskLabel{Project: "studio", Name: name}}
		}
		h.Apply(fsm.HostReport{Host: host.ID, Applied: h.FSM.View().Index(), Objects: []model.Object{kept("h-lab", "lab.homes"), kept("dv-input", "input"), kept("v9", "")}})
	case "saves":
		sc.savedState = h.FSM.View()
	case "restores":
		held := h.Holdings()
		h.Restore(sc.savedState)
		for _, answer := range held {
			if err := h.Control.TakeHoldings(s.Context(), answer); err != nil {
				return "", "", err
			}
		}
	case "restored": // the host has missed the recovery
		h.Recover()
		h.Apply(fsm.HostReport{Host: host.ID, Applied: h.FSM.View().Index(), Objects: []model.Object{
			{Kind: model.KindVolume, ID: "v8", State: model.ObjKept}, {Kind: model.KindVolume, ID: "v9", State: model.ObjKept}}})
	default:
		return "", "", script.ErrUsage
	}
	return "", "", nil
}

// occupy books the gateway's cores, and all but one of each other host, for another project.
func (sc *scripted) occupy(s *script.State, args []string) (string, string, error) {
	if len(args) != 3 {
		return "", "", script.ErrUsage
	}
	return sc.run(s, app.ExitOK, argsOf(fmt.Sprintf("reserve %s --start %s --for %s --workers 3 --cpus 15 --key KEY --project forge --token %s", args[0], args[1], args[2], sc.host.Operator)))
}

func (sc *scripted) meanwhile(s *script.State, args []string) (string, string, error) {
	d, err := time.ParseDuration(args[0])
	if err != nil {
		return "", "", err
	}
	sc.background.Go(func() {
		time.Sleep(d + stepEvery/2) // apart from the steps, and from the script's own command
		if code, _, stderr := sc.host.vcnctl(s.Context(), args[1:]...); code != app.ExitOK {
			sc.t.Errorf("meanwhile %q: %s", args, stderr)
		}
	})
	return "", "", nil
}

func (sc *scripted) jump(s *script.State, args []string) (string, string, error) {
	d, err := time.ParseDuration(args[0])
	sc.host.agents.stop()
	time.Sleep(d)
	sc.host.agents.start(s.Context())
	return "", "", err
}

var (
	randomID    = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)
	fraction    = regexp.MustCompile(`\.\d+Z`)
	tokenSecret = regexp.MustCompile(`\.[0-9a-f]{64}\.FINGERPRINT`)
	oneTimeCode = regexp.MustCompile(`vcn\.key\.[\w.-]+`)
)

// mask replaces what differs from run to run. Reservations become r1, r2… in the order of their booking.
// So do series (s1), offers (o1), tokens (t1) and data volumes (dv1). Arguments may have these aliases.
func (sc *scripted) mask(text string) string {
	if !utf8.ValidString(text) { // a file, such as a snapshot
		return text
	}
	v := sc.host.FSM.View()
	for r := range v.EachReservation() {
		sc.alias("r", r.ID)
		sc.alias("s", r.Series)
		if key := strings.Fields(sc.host.Control.HostKey(*r, api.FrontendName)); len(key) > 1 {
			text = strings.ReplaceAll(text, key[1], "HOSTKEY-OF-"+r.Name)
		}
	}
	for _, hold := range v.Holds() {
		for _, o := range hold.Offers {
			sc.alias("o", o.ID)
		}
	}
	for _, t := range v.Tokens() {
		if randomID.MatchString(t.ID) {
			sc.alias("t", t.ID)
		}
	}
	for _, d := range v.DataVolumes("") {
		sc.alias("dv", d.ID)
	}
	if ca := sc.host.Control.CA().Fingerprint; ca != pki.Fingerprint(sc.host.CA.CertPEM) {
		sum, _ := hex.DecodeString(ca)
		text = strings.ReplaceAll(text, strings.ReplaceAll(fmt.Sprintf("% X", sum), " ", ":"), "NEW-CA")
	}
	text = fraction.ReplaceAllString(text, "Z") // it counts the commands so far
	for alias, id := range sc.ids {
		text = strings.ReplaceAll(text, id, alias)
	}
	return tokenSecret.ReplaceAllStringFunc(sc.places.Replace(text), func(secret string) string {
		if strings.HasPrefix(secret, "."+strings.Repeat("5", 64)) { // scripts look for leaks of these
			return secret
		}
		return ".SECRET.FINGERPRINT"
	})
}

// alias gives an id the next alias of its kind, unless it has one.
func (sc *scripted) alias(kind, id string) {
	for n := 1; id != ""; n++ {
		if alias := fmt.Sprint(kind, n); sc.ids[alias] == "" || sc.ids[alias] == id {
			sc.ids[alias] = id
			return
		}
	}
}
