//go:build rooted

package health

import (
	"archive/zip"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/test/testbed"
)

const (
	bedName   = "vcnh"
	bedSubnet = 28
	// waitMax is long because other tests run beside this one.
	waitMax = 3 * time.Minute
)

// bed is a testbed whose hosts keep their data on small file systems.
type bed struct {
	*testbed.Testbed
	t        *testing.T
	bin, dir string
}

// up starts four hosts with these classes, each on a file system of that size.
func up(t *testing.T, size string, classes ...api.Class) *bed {
	bin, err := filepath.Abs(cmp.Or(os.Getenv("VCN_BIN"), "../../build"))
	b := &bed{t: t, bin: bin}
	b.must(err)
	b.dir, err = os.MkdirTemp("", bedName)
	b.must(err)
	t.Cleanup(func() { os.RemoveAll(b.dir) })
	b.must(os.Chmod(b.dir, 0o711))
	host := testbed.HostConfig{Classes: classes, CPUs: 2, Memory: 4 << 30}
	b.Testbed, err = testbed.New(testbed.Config{
		Name: bedName, Subnet: bedSubnet, Dir: filepath.Join(b.dir, "bed"), Bin: bin, Hosts: slices.Repeat([]testbed.HostConfig{host}, 4),
		Configure: func(c *config.Config) { c.DataDir, c.Storage.Reserve = filepath.Join(b.dir, c.Name), 1 }, // the default would leave no room
	})
	b.must(err)
	for _, h := range b.Hosts {
		b.must(os.Mkdir(b.data(h), 0o711))
		b.must(syscall.Mount("tmpfs", b.data(h), "tmpfs", 0, "mode=711,size="+size))
		t.Cleanup(func() { b.must(syscall.Unmount(b.data(h), syscall.MNT_DETACH)) })
	}
	_, err = b.Up(t.Context())
	b.must(err)
	t.Cleanup(func() { b.must(b.Down(context.Background())) })
	b.LogOnFailure(t)
	b.well()
	return b
}

func (b *bed) must(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

func (b *bed) run(name string, args ...string) {
	b.t.Helper()
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		b.t.Fatalf("%s %q: %v: %s", name, args, err, out)
	}
}

func (b *bed) data(h *testbed.Host) string { return filepath.Join(b.dir, h.Name) }

// until waits for a text that has all the parts.
func (b *bed) until(what string, text func() string, parts ...string) {
	b.t.Helper()
	began, got := time.Now(), ""
	b.must(testbed.Wait(b.t.Context(), waitMax, fmt.Sprintf("%s to say %q", what, parts), func() (bool, string) {
		if got = text(); slices.ContainsFunc(parts, func(p string) bool { return !strings.Contains(got, p) }) {
			time.Sleep(time.Second / 2) // each look is a process
			return false, got
		}
		return true, ""
	}))
	b.t.Logf("after %s %s says: %s", time.Since(began).Round(time.Second), what, got)
}

// says waits until a command of vcnctl prints all the parts.
func (b *bed) says(command string, parts ...string) {
	b.t.Helper()
	b.until("vcnctl "+command, func() string {
		out, err := b.Vcnctl(b.t.Context(), strings.Fields(command)...)
		if out == "" {
			return fmt.Sprint(err)
		}
		return out
	}, parts...)
}

func (b *bed) well() { b.t.Helper(); b.says("doctor", "All is well.") }

// healthz waits until a host's /healthz answers with all the parts. The answer begins with its status.
func (b *bed) healthz(h *testbed.Host, parts ...string) {
	b.t.Helper()
	ca, err := b.Vcnctl(b.t.Context(), "ca")
	b.must(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(ca))
	c := http.Client{Timeout: time.Minute, Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: roots}}}
	b.until("/healthz of "+h.Name, func() string {
		res, err := c.Get("https://" + h.API() + api.PathHealth)
		if err != nil {
			return err.Error()
		}
		defer res.Body.Close()
		body, err := io.ReadAll(res.Body)
		return fmt.Sprint(res.Status, " ", string(body), err)
	}, parts...)
}

// roles returns the hosts by their role in the Raft group.
func (b *bed) roles() map[string][]*testbed.Host {
	out, _ := b.Vcnctl(b.t.Context(), "host", "list", "-o", "json")
	var list api.List[api.Host]
	_ = yaml.Unmarshal([]byte(out), &list) // callers wait for a role
	roles := map[string][]*testbed.Host{}
	for i, h := range list.Items {
		roles[h.Raft] = append(roles[h.Raft], b.Hosts[i])
	}
	return roles
}

// voter returns a voter that does not lead, once there is a spare.
func (b *bed) voter() (h *testbed.Host) {
	b.t.Helper()
	b.must(testbed.Wait(b.t.Context(), waitMax, "three voters and a spare", func() (bool, string) {
		r := b.roles()
		if len(r["voter"]) == 2 && len(r["spare"]) == 1 {
			h = r["voter"][1]
		}
		return h != nil, fmt.Sprint(r)
	}))
	return h
}

// rewrite writes a host's configuration to path, with texts replaced.
func (b *bed) rewrite(h *testbed.Host, path string, oldNew ...string) {
	conf, err := os.ReadFile(filepath.Join(h.Dir, "vcnd.yaml"))
	b.must(err)
	b.must(os.WriteFile(path, []byte(strings.NewReplacer(oldNew...).Replace(string(conf))), 0o600))
}

func TestBadDaysAreTold(t *testing.T) {
	b := up(t, "16m", api.ClassCompute)
	b.wrongMTU()
	b.fullDisk()
	b.copied()
}

func (b *bed) wrongMTU() {
	h := b.voter()
	port := "lan-h" + strings.TrimPrefix(h.Name, "host")
	b.run("ip", "-n", bedName+"-sw", "link", "set", port, "mtu", "1400")
	b.says("doctor", h.Name+": packets between it and", "MTU 9000", "passes only 14")
	b.says("status", "some work stands still", "MTU 9000")
	b.run("ip", "-n", bedName+"-sw", "link", "set", port, "mtu", "9000")
	b.well()
	b.reports(map[string]string{"hosts/" + h.Name + "/vcnd.log": "component=cluster", "hosts/" + h.Name + "/config.json": h.Name})
}

// reports fails unless each of these files of a bug report has its text.
func (b *bed) reports(want map[string]string) {
	path := filepath.Join(b.t.TempDir(), "report.zip")
	b.until("the bug report", func() string {
		if _, err := b.Vcnctl(b.t.Context(), "doctor", "--report", path); err != nil {
			return err.Error()
		}
		archive, err := zip.OpenReader(path)
		b.must(err)
		defer archive.Close()
		for name, part := range want {
			if text, err := fs.ReadFile(archive, "vcn-report/"+name); !strings.Contains(string(text), part) {
				return fmt.Sprintf("%s lacks %q: %v", name, part, err)
			}
		}
		return "it is whole"
	}, "it is whole")
}

func (b *bed) fullDisk() {
	h := b.voter()
	ballast := filepath.Join(b.data(h), "ballast")
	var fs syscall.Statfs_t
	b.must(syscall.Statfs(b.data(h), &fs))
	b.must(os.WriteFile(ballast, make([]byte, int64(fs.Bavail)*fs.Bsize-1<<20), 0o600))
	b.healthz(h, "200", "of 16MiB free")
	if err := os.WriteFile(ballast, make([]byte, 16<<20), 0o600); !errors.Is(err, syscall.ENOSPC) {
		b.t.Fatalf("fill the disk: %v", err)
	}
	b.says("doctor", h.Name+": it cannot write to its data directory: no space left on device")
	b.healthz(h, "503", "cannot write")
	b.until("the list of hosts", func() string { return fmt.Sprint("a spare: ", slices.Contains(b.roles()["spare"], h)) }, "true")
	b.says("status", "3 of 3", "cannot write")
	b.must(os.Remove(ballast))
	b.well()
}

// copied starts a copy of a voter's data directory at another address. Then the voter itself takes that address.
func (b *bed) copied() {
	h, address := b.voter(), fmt.Sprintf("198.18.%d.66", bedSubnet)
	dir, conf := filepath.Join(b.dir, "copy"), filepath.Join(b.dir, "copy.yaml")
	b.run("ip", "-n", h.NS, "addr", "add", address+"/32", "dev", "eth0")
	b.run("cp", "-a", b.data(h), dir)
	b.rewrite(h, conf, b.data(h), dir, h.Address, address)
	refused := func(command string, parts ...string) {
		b.t.Helper()
		b.until("the copy", func() string {
			ctx, cancel := context.WithTimeout(b.t.Context(), time.Minute)
			defer cancel()
			args := append([]string{"netns", "exec", h.NS, filepath.Join(b.bin, "vcnd"), "--config", conf}, strings.Fields(command)...)
			out, err := exec.CommandContext(ctx, "ip", args...).CombinedOutput()
			if err == nil || ctx.Err() != nil {
				b.t.Fatalf("vcnd %s takes the copy: %s", command, out)
			}
			return string(out)
		}, parts...)
	}
	refused("run", "is a copy of the data directory of host "+h.Name, "is running at "+h.Address, "empty the directory and join anew")
	b.says("doctor", h.Name+": a machine at "+address+" has a copy")
	b.says("events --last 5", "host.copy_refused")
	b.must(h.Stop())
	refused("run", "the address and the directory are not those")

	b.rewrite(h, filepath.Join(h.Dir, "vcnd.yaml"), h.Address, address)
	b.must(h.Start(b.t.Context()))
	b.says("events --last 5", "host.address_changed", address)
	b.says("status", "4 alive of 4", "3 of 3")
}
