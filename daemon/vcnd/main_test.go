package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// vcnd runs one command line against a configuration of its own directory.
func vcnd(t *testing.T, dir string, args ...string) (string, error) {
	t.Helper()
	conf := filepath.Join(dir, "vcnd.yaml")
	text := "name: h1\naddress: 198.51.100.7\napi: {listen: \"0.0.0.0:7443\"}\ndataDir: " + filepath.Join(dir, "data") + "\n"
	if err := os.WriteFile(conf, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	cmd := root()
	cmd.SetOut(&out)
	cmd.SetErr(&out)
	cmd.SetArgs(append([]string{"--config", conf}, args...))
	err := cmd.ExecuteContext(t.Context())
	return out.String(), err
}

func initArgs(more ...string) []string {
	return append([]string{"init", "--name", "lab", "--public-pool", "192.0.2.10-192.0.2.99/24"}, more...)
}

func TestAWrongCommandLineNamesTheFlagAndWritesNothing(t *testing.T) {
	dir := t.TempDir()
	for _, tc := range []struct {
		args []string
		want string
	}{
		{initArgs("--expect", "x"), `--expect: "x": want a whole number`},
		{initArgs("--subnet-bits", "20.5"), `--subnet-bits: "20.5": want a whole number`},
		{initArgs("--expect", "05"), `--expect: "5": want at most 3, which is raft.voters`},
		{initArgs("--vlans", "100-200x"), `--vlans: "100-200x": want FIRST-LAST`},
		{initArgs("--public-gateway", "192.0.2.50"), `--public-gateway: "192.0.2.50": want an address`},
		{initArgs("--token-file", filepath.Join(dir, "none", "token")), "--token-file: "},
		{[]string{"join", "--host", `"x`}, `invalid argument "\"x" for "--host" flag`},
		{initArgs("--nope"), "unknown flag: --nope"},
		{initArgs("lab"), `unknown command "lab"`},
		{[]string{"init", "--nat-network", "10.64.0.0/22"}, `--subnets: "10.64.0.0/10": want a network that does not overlap`},
		{[]string{"init", "--nat-network", "10.0.0.1"}, `--nat-network: "10.0.0.1": want an IPv4 network`},
		{[]string{"init", "--public-gateway", "192.0.2.1"}, `--public-pool: `},
		{initArgs("--nat-network", "10.1.0.0/22"), `--nat-network: "10.1.0.0/22": want no value`},
		{initArgs("--address", "10.0.0.1"), `--address: "10.0.0.1": want no value, because ` + dir},
		{[]string{"join", "--host", "https://10.0.0.1:7443"}, "--token or --token-file: want a join token"},
	} {
		if out, err := vcnd(t, dir, tc.args...); err == nil || !strings.Contains(err.Error(), tc.want) || out != "" {
			t.Errorf("vcnd %v: %q, %v; want %s", tc.args, out, err, tc.want)
		}
		if _, err := os.Stat(filepath.Join(dir, "data")); !os.IsNotExist(err) {
			t.Fatalf("vcnd %v wrote into the data directory: %v", tc.args, err)
		}
	}
}

func TestWebhookKeyIsOfOneProject(t *testing.T) {
	dir := t.TempDir()
	if out, err := vcnd(t, dir, "webhook-key", "studio"); err == nil || !strings.Contains(err.Error(), "notify.secretFile is not set") {
		t.Errorf("without a secret: %q, %v", out, err)
	}
	secret, conf := filepath.Join(dir, "secret"), filepath.Join(dir, "signed.yaml")
	for file, text := range map[string]string{secret: "0123456789abcdef", conf: "address: 198.51.100.7\nnotify: {secretFile: " + secret + "}\n"} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	seen := map[string]bool{}
	for _, project := range []string{"studio", "forge", "studio"} {
		out, err := vcnd(t, dir, "--config", conf, "webhook-key", project)
		if err != nil || len(out) != 65 {
			t.Fatalf("%s: %q, %v; want 64 hex digits", project, out, err)
		}
		seen[out] = true
	}
	if len(seen) != 2 {
		t.Errorf("%d keys of two projects", len(seen))
	}
}

func TestInitTellsHowToGoOn(t *testing.T) {
	dir := t.TempDir()
	tokenFile := filepath.Join(dir, "token")
	out, err := vcnd(t, dir, initArgs("--token-file", tokenFile)...)
	if err != nil {
		t.Fatal(err)
	}
	token, err := os.ReadFile(tokenFile)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"vcnctl context add NAME --host https://198.51.100.7:7443 --token \"$(cat " + tokenFile + ")\"\n",
		"vcnd join --host https://198.51.100.7:7443 --token-file FILE\n",
	} {
		if !strings.Contains(out, want) {
			t.Errorf("init says %s\nwant %s", out, want)
		}
	}
	if secret := strings.TrimSpace(string(token)); secret == "" || strings.Contains(out, secret) {
		t.Errorf("init shows the token that it was to put into a file: %s", out)
	}
	if _, err := vcnd(t, dir, initArgs("--token-file", tokenFile+"2")...); err == nil || !strings.Contains(err.Error(), "already belongs to a cluster") {
		t.Errorf("a second init: %v", err)
	}
	if _, err := os.Stat(tokenFile + "2"); !os.IsNotExist(err) {
		t.Errorf("a refused init made a token file: %v", err)
	}
}

func TestInitShowsTheTokenWithoutAFile(t *testing.T) {
	out, err := vcnd(t, t.TempDir(), initArgs()...)
	if err != nil {
		t.Fatal(err)
	}
	_, after, _ := strings.Cut(out, "--token ")
	if token, _, _ := strings.Cut(after, "\n"); len(token) < 40 || strings.ContainsAny(token, " \"$") {
		t.Errorf("init says %s", out)
	}
}
