//go:build rooted && scenarios

package e2e

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"mime/quotedprintable"
	"net/mail"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/internal/hostlist"
	"vcn/test/testbed"
)

// threeSmallHosts have all classes, and nine cores together.
func threeSmallHosts(c *testbed.Config) {
	h := testbed.HostConfig{Classes: []api.Class{api.ClassGateway, api.ClassCompute, api.ClassStorage}, CPUs: 3, Memory: 8 * api.GiB}
	c.Hosts, c.Reboots = []testbed.HostConfig{h, h, h}, true
	c.InitFlags = nil // the usual number of VLANs
}

// fullSite has two projects whose clusters hold seven of its nine cores for a year.
type fullSite struct {
	login
	clusters []string
}

// TestPatchDayOnAFullSite patches all hosts of a site that cannot empty one, and then cuts the power of a frontend's host.
func TestPatchDayOnAFullSite(t *testing.T) {
	startHosts(t, threeSmallHosts)
	bed.ServeReboots(t, nil)
	s := fullSite{newLogin(t), []string{"physics", "biology"}}
	need(t, "it is booked for a year", s.book)
	need(t, "all hosts are patched as the owners were told", s.patch)
	need(t, "a frontend's host loses power", s.losePower)
	for _, r := range mustList[api.Reservation](t, "list") {
		lacks := slices.ContainsFunc(r.Conditions, func(c api.Condition) bool { return c.Type == "missing_resources" })
		if strings.HasPrefix(r.Name, "later-") && (r.State != api.StateBooked || lacks) {
			t.Errorf("%s is %s with %+v", r.Name, r.State, r.Conditions)
		}
	}
	until(t, convergeMax, "the doctor to find nothing", func(ctx context.Context) (bool, string) { // gossip may suspect a busy host
		out, err := bed.Vcnctl(ctx, "doctor")
		return err == nil, fmt.Sprint(out, err)
	})
}

func (s fullSite) reserveArgs(name, project string, more ...string) []string {
	return slices.Concat([]string{"reserve", name, "--project", project, "--user", "alice", "--key", s.key + ".pub", "--rolls", "slurm", "--mail", ownerMail},
		emulatedWith(more...))
}

func (s fullSite) book(t *testing.T) {
	ctl(t, s.reserveArgs("physics", "e2e", "--for", "365d", "--workers", "2", "--cpus", "2")...)
	awaitState(t, "physics", api.StateActive, provisionMax)
	ctl(t, s.reserveArgs("biology", "lab", "--for", "365d", "--workers", "1")...)
	for i := range 40 {
		start := time.Now().AddDate(0, 0, 10+8*i).UTC().Format(time.RFC3339)
		ctl(t, s.reserveArgs(fmt.Sprint("later-", i), "class", "--start", start, "--for", "2h", "--workers", "1")...)
	}
	awaitState(t, "biology", api.StateActive, provisionMax)
	t.Log(ctl(t, "host", "list"))
}

func (s fullSite) patch(t *testing.T) {
	const job = "sbatch --no-requeue -t 4 -o result --wrap 'sleep 150; echo finished'; until squeue -h -t R | grep -q .; do sleep 1; done\n"
	boots := map[string]map[string]string{}
	for _, name := range s.clusters {
		boots[name] = s.bootIDs(t, must[api.Reservation](t, "show", name))
		s.run(t, convergeMax, name, api.FrontendName, job)
	}
	known := len(readMails(t))
	began := time.Now()
	patchAllHosts(t, "--by", began.Add(patchDayMax).Format(time.RFC3339), "--start", began.Add(3*time.Minute).Format(time.RFC3339))

	restarted := 0
	for _, name := range s.clusters {
		s.newJobOnEachWorker(t, name)
		if got := s.run(t, askMax, name, api.FrontendName, "cat result\n"); got != "finished\n" {
			t.Errorf("the job of %s has written %q", name, got)
		}
		for node, boot := range s.bootIDs(t, must[api.Reservation](t, "show", name)) {
			if boot != boots[name][node] {
				restarted++
				checkRestartWasTold(t, readMails(t)[known:], name, node)
			}
		}
	}
	if restarted == 0 {
		t.Error("no node has restarted: the site is not full")
	}
	for _, m := range readMails(t)[known:] {
		t.Logf("mail at %s: %s", m.date.Format(time.TimeOnly), m.text)
		if strings.Contains(m.text, " dead") || strings.Contains(m.text, "is cordoned") {
			t.Errorf("patch day has sent this mail: %s", m.text)
		}
	}
}

var restartNotice = regexp.MustCompile(`^Nodes of cluster (\S+) are powered off for the reboot of their host on .*? or later, unless they can migrate then\. This affects (.*?)\. `)

// checkRestartWasTold checks that each stop of a node came two minutes or more after a mail that has announced it.
func checkRestartWasTold(t *testing.T, mails []ownersMail, cluster, node string) {
	for _, e := range events(t, cluster) {
		if e.Kind != "node.stop" || !strings.Contains(e.Message, node+" of cluster "+cluster+" is stopped") {
			continue
		}
		told := slices.ContainsFunc(mails, func(m ownersMail) bool {
			read := restartNotice.FindStringSubmatch(m.text)
			if read == nil || read[1] != cluster {
				return false
			}
			nodes, _ := hostlist.Expand(read[2], 10)
			return slices.Contains(nodes, node) && e.Time.Sub(m.date) >= 2*time.Minute
		})
		if told {
			return
		}
	}
	t.Errorf("%s of %s has restarted without a mail ahead of time", node, cluster)
}

func (s fullSite) losePower(t *testing.T) {
	known := len(readMails(t))
	lost := must[api.Reservation](t, "show", "physics").Nodes[0].Host
	if err := bed.PowerOff(t.Context(), indexOf(t, lost)); err != nil {
		t.Fatal(err)
	}
	// A node whose disk was there has to wait for the host. Either way the owner is told.
	until(t, provisionMax, "the frontend to move, or to say why it cannot", func(ctx context.Context) (bool, string) {
		r, err := query[api.Reservation](ctx, "show", "physics")
		if err != nil {
			return false, err.Error()
		}
		front := r.Nodes[0]
		return front.Host != lost && front.State == "ready" || strings.Contains(front.Message, "is on host "+lost), nodeStates(r)
	})
	t.Log(ctl(t, "show", "physics"), ctl(t, "show", "biology"))
	if err := bed.PowerOn(t.Context(), indexOf(t, lost)); err != nil {
		t.Fatal(err)
	}
	awaitHosts(t)
	for _, name := range s.clusters {
		s.newJobOnEachWorker(t, name)
	}
	mails := readMails(t)[known:]
	for _, m := range mails {
		t.Logf("mail at %s: %s", m.date.Format(time.TimeOnly), m.text)
	}
	if !slices.ContainsFunc(mails, func(m ownersMail) bool { return strings.Contains(m.text, "host "+lost+" is dead") }) {
		t.Error("no mail names the lost host")
	}
}

// ownersMail is the time and the first paragraph of a mail.
type ownersMail struct {
	date time.Time
	text string
}

// readMails returns the mails so far. They follow each other in one file, and each begins with the same header.
func readMails(t *testing.T) (mails []ownersMail) {
	all, err := os.ReadFile(mailsPath())
	if err != nil {
		t.Fatal(err)
	}
	name, _, _ := bytes.Cut(all, []byte(" "))
	for _, one := range bytes.Split(append([]byte("\n"), all...), append([]byte("\n"), name...))[1:] {
		m, err := mail.ReadMessage(bufio.NewReader(bytes.NewReader(slices.Concat(name, one))))
		if err != nil {
			t.Fatalf("%v in the mail %s", err, one)
		}
		body, _ := io.ReadAll(quotedprintable.NewReader(m.Body))
		date, _ := m.Header.Date()
		first, _, _ := strings.Cut(strings.ReplaceAll(string(body), "\r", ""), "\n\n")
		mails = append(mails, ownersMail{date, strings.Join(strings.Fields(first), " ")})
	}
	return mails
}
