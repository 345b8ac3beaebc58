package cli

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/tools/txtar"
	"rsc.io/script"
	"rsc.io/script/scripttest"

	"vcn/api"
	"vcn/cli/app"
	"vcn/cluster/pki"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
)

var updateGolden = flag.Bool("update", false, "rewrite golden parts of scripts, and docs/reference/cli.md")

// TestScripts runs testdata/*.txt against the real API, in virtual time. In a script:
//
//	vcnctl ARGS...      runs the command, which must succeed
//	exits N ARGS...     runs the command, which must exit with N
//	golden stdout FILE  compares; with -update rewrites FILE in the script
//	mode FILE           shows a file's permissions
//	api VERB            see scripted.api
//	site VERB           see scripted.site
//	occupy NAME AT FOR  another project leaves no room for a cluster
//	meanwhile D ARGS... an operator runs the command after the time D, while the script goes on
//	sleep D             lets the hosts work
//	jump D              lets a long time pass, in which they do nothing
//
// STDIN names a file to read from; with TERMINAL somebody can be asked. HOST is a host, and TOKEN that of its
// project studio. EXPIRED, JOIN and OPERATOR are other tokens; CODE is the last one-time code that was shown.
// OTHERHOST and OTHERTOKEN are another cluster's. Output is masked; see scripted.mask.
func TestScripts(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatal("no scripts", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			t.Parallel()
			n := network{}
			inVirtualTimeWith(t, controltest.Options{}, n, func(t *testing.T, h *realHost) {
				runScript(t, file, h, n.start(t, controltest.Options{ClusterID: "c2", Hosts: 1}))
			})
		})
	}
}

// scripted is the state of one running script.
type scripted struct {
	savedState *fsm.View
	t          *testing.T
	host       *realHost
	places     *strings.Replacer
	ids        map[string]string // by alias
	forgotten  int               // requests
	background sync.WaitGroup
	archive    *txtar.Archive
	changed    bool
}

func runScript(t *testing.T, file string, h, other *realHost) {
	archive, err := txtar.ParseFile(file)
	if err != nil {
		t.Fatal(err)
	}
	sc := &scripted{t: t, host: h, archive: archive, ids: map[string]string{}}
	defer sc.background.Wait()
	dir := h.home
	env := []string{
		"HOME=" + dir, "USER=alice", "XDG_CONFIG_HOME=" + dir + "/config", "PATH=" + os.Getenv("PATH"),
		"HOST=" + h.url, "TOKEN=" + h.studioToken(), "OPERATOR=" + h.Operator,
		"EXPIRED=" + h.token(api.TokenProject, "expired", "studio", stepLag), "JOIN=" + h.token(api.TokenJoin, "j", "", time.Hour),
		"OTHERHOST=" + other.url, "OTHERTOKEN=" + other.studioToken(), "DEADHOST=https://" + deadAddress,
	}
	time.Sleep(2 * stepLag) // EXPIRED expires
	fingerprint := pki.Fingerprint(h.CA.CertPEM)
	sc.places = strings.NewReplacer(h.url, "$HOST", other.url, "$OTHERHOST", dir, "$HOME",
		fingerprint, "FINGERPRINT", fingerprint[:16], "FINGERPRINT", pki.Fingerprint(other.CA.CertPEM)[:16], "OTHERFINGERPRINT")
	s, err := script.NewState(t.Context(), dir, env)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.ExtractFiles(archive); err != nil {
		t.Fatal(err)
	}
	engine := &script.Engine{Cmds: scripttest.DefaultCmds(), Conds: scripttest.DefaultConds(), Quiet: true}
	delete(engine.Cmds, "skip")
	engine.Cmds["vcnctl"] = sc.command("run vcnctl", func(s *script.State, args []string) (string, string, error) { return sc.run(s, 0, args) })
	engine.Cmds["exits"] = sc.command("run vcnctl and want an exit code", func(s *script.State, args []string) (string, string, error) {
		code, err := strconv.Atoi(args[0])
		if err != nil {
			return "", "", script.ErrUsage
		}
		return sc.run(s, code, args[1:])
	})
	engine.Cmds["golden"] = sc.command("compare output", sc.golden)
	engine.Cmds["api"] = sc.command("show or disturb requests", sc.api)
	engine.Cmds["site"] = sc.command("set the hosts up", sc.site)
	engine.Cmds["occupy"] = sc.command("fill the hosts", sc.occupy)
	engine.Cmds["meanwhile"] = sc.command("run vcnctl later", sc.meanwhile)
	engine.Cmds["jump"] = sc.command("let time pass", sc.jump)
	engine.Cmds["mode"] = sc.command("show a file's mode", func(s *script.State, args []string) (string, string, error) {
		st, err := os.Stat(s.Path(args[0]))
		if err != nil {
			return "", "", err
		}
		return fmt.Sprintf("%o\n", st.Mode().Perm()), "", nil
	})
	scripttest.Run(t, engine, s, file, bytes.NewReader(archive.Comment))
	if sc.changed && !t.Failed() {
		if err := os.WriteFile(file, txtar.Format(archive), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func (sc *scripted) command(summary string, f func(*script.State, []string) (string, string, error)) script.Cmd {
	return script.Command(script.CmdUsage{Summary: summary, Args: "args..."}, func(s *script.State, args ...string) (script.WaitFunc, error) {
		if len(args) == 0 {
			return nil, script.ErrUsage
		}
		return func(s *script.State) (string, string, error) { return f(s, args) }, nil
	})
}

func (sc *scripted) run(s *script.State, want int, args []string) (string, string, error) {
	var stdout, stderr bytes.Buffer
	getenv := func(name string) string { v, _ := s.LookupEnv(name); return v }
	var stdin io.Reader = strings.NewReader("")
	if name := getenv("STDIN"); name != "" {
		b, err := os.ReadFile(s.Path(name))
		if err != nil {
			return "", "", err
		}
		stdin = bytes.NewReader(b)
	}
	// Paths in arguments are relative to the script's directory.
	args = slices.Clone(args)
	for i := range args {
		if rest, ok := strings.CutPrefix(args[i], "./"); ok {
			args[i] = filepath.Join(s.Getwd(), rest)
		}
		args[i] = cmp.Or(sc.ids[args[i]], args[i])
	}
	a := sc.host.app(&stdout, &stderr)
	a.Stdin, a.Getenv, a.AtTerminal = stdin, getenv, func() bool { return getenv("TERMINAL") != "" }
	if getenv("TZ") != "" {
		a.Zone = app.ReaderZone(getenv)
	}
	ctx, cancel := context.WithTimeout(s.Context(), commandMax)
	defer cancel()
	var err error
	if code := run(ctx, a, args); code != want {
		err = fmt.Errorf("exit code %d, want %d", code, want)
	} else if shown := oneTimeCode.FindString(stdout.String()); shown != "" {
		err = s.Setenv("CODE", shown)
	}
	return sc.mask(stdout.String()), sc.mask(stderr.String()), err
}

func (sc *scripted) golden(s *script.State, args []string) (string, string, error) {
	if len(args) != 2 {
		return "", "", script.ErrUsage
	}
	got, lastOut, lastErr := s.Stdout(), s.Stdout(), s.Stderr()
	if args[0] == "stderr" {
		got = s.Stderr()
	}
	i := slices.IndexFunc(sc.archive.Files, func(f txtar.File) bool { return f.Name == args[1] })
	switch {
	case *updateGolden && i < 0:
		sc.archive.Files = append(sc.archive.Files, txtar.File{Name: args[1], Data: []byte(got)})
		sc.changed = true
	case *updateGolden && string(sc.archive.Files[i].Data) != got:
		sc.archive.Files[i].Data = []byte(got)
		sc.changed = true
	case *updateGolden:
	case i < 0:
		return lastOut, lastErr, errors.New("no such golden part; run with -update")
	case string(sc.archive.Files[i].Data) != got:
		return lastOut, lastErr, fmt.Errorf("%s is not as in %s:\n%s\nwant:\n%s", args[0], args[1], got, sc.archive.Files[i].Data)
	}
	return lastOut, lastErr, nil
}
