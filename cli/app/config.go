package app

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"

	"sigs.k8s.io/yaml"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/proxy"
	"vcn/internal/durable"
)

const configSizeMax = 4 << 20 // bytes

// Config is the file of contexts.
type Config struct {
	Current  string         `json:"current,omitempty"`
	Contexts []SavedContext `json:"contexts"`
}

// SavedContext is one cluster of hosts and a token for it.
type SavedContext struct {
	Name  string   `json:"name"`
	Hosts []string `json:"hosts"`
	CA    string   `json:"ca"`
	Token string   `json:"token"`
	// Project counts where a command names none.
	Project string `json:"project,omitempty"`
	// SystemRoots says that the site is trusted by its name, and not only by the CA.
	SystemRoots bool `json:"systemRoots,omitempty"`
}

func (c *Config) Find(name string) *SavedContext {
	for i := range c.Contexts {
		if c.Contexts[i].Name == name {
			return &c.Contexts[i]
		}
	}
	return nil
}

func (c *Config) Names() string {
	if len(c.Contexts) == 0 {
		return "a context; there is none yet: vcnctl context add"
	}
	var names []string
	for _, x := range c.Contexts {
		names = append(names, x.Name)
	}
	return "one of " + strings.Join(names, ", ")
}

// ConfigPath is where the contexts are.
func (a *App) ConfigPath() (string, error) {
	if path, _ := a.namedConfig(); path != "" {
		return path, nil
	}
	if d := a.Getenv("XDG_CONFIG_HOME"); d != "" {
		return filepath.Join(d, "vcn", "config.yaml"), nil
	}
	if d := a.Getenv("HOME"); d != "" {
		return filepath.Join(d, ".config", "vcn", "config.yaml"), nil
	}
	return "", Usage("nowhere to keep contexts: neither HOME nor XDG_CONFIG_HOME is set", "Give a file with --config or VCN_CONFIG")
}

// namedConfig is the file of contexts that somebody named, if so, and where.
func (a *App) namedConfig() (path, by string) {
	if a.Flags.Config != "" {
		return a.Flags.Config, "--config"
	}
	return a.Getenv("VCN_CONFIG"), "VCN_CONFIG"
}

// KnownContexts is LoadConfig for commands that add no context: a file that
// somebody named must be there.
func (a *App) KnownContexts() (Config, error) {
	if path, by := a.namedConfig(); path != "" {
		if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
			return Config{}, Usage(fmt.Sprintf("there is no file of contexts %s, which %s names", path, by),
				"Name another, or none; or add a context to it: vcnctl context add")
		}
	}
	return a.LoadConfig()
}

// LoadConfig reads the contexts; a missing file is an empty one.
func (a *App) LoadConfig() (Config, error) {
	var c Config
	path, err := a.ConfigPath()
	if err != nil {
		return c, err
	}
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return c, nil
	}
	if err != nil {
		return c, fmt.Errorf("read contexts: %w", err)
	}
	defer f.Close()
	st, err := f.Stat()
	if err == nil && st.IsDir() {
		return c, Usage("cannot read contexts: "+path+" is a directory", "Name a file with --config or VCN_CONFIG")
	}
	if err == nil && st.Mode().IsRegular() && st.Mode().Perm()&0o077 != 0 && runtime.GOOS != "windows" { // its files have no such modes
		a.Note("%s holds tokens and others may read it; run: chmod 600 %s", path, path)
	}
	if err := api.ReadStored(f, configSizeMax, &c); err != nil {
		var p *api.Problem
		if errors.As(err, &p) {
			p.Detail = path + ": " + p.Detail
		}
		return c, err
	}
	return c, nil
}

// SaveConfig replaces the file in one step, readable by its owner only. The usual file goes with its last
// context, so that a trial of vcn leaves nothing behind.
func (a *App) SaveConfig(c Config) error {
	path, err := a.ConfigPath()
	if err != nil {
		return err
	}
	if named, _ := a.namedConfig(); named == "" && len(c.Contexts) == 0 {
		if err := os.Remove(path); err != nil {
			return fmt.Errorf("remove the last context: %w", err)
		}
		_ = os.Remove(filepath.Dir(path)) // it stays if it holds more
		return nil
	}
	b, err := yaml.Marshal(c)
	if err != nil {
		return fmt.Errorf("encode contexts: %w", err)
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return fmt.Errorf("write contexts: %w", err)
	}
	if err := durable.WriteFile(path, b, 0o600); err != nil {
		return fmt.Errorf("write contexts: %w", err)
	}
	return nil
}

// Access is what a client needs to talk to a cluster of hosts.
type Access struct {
	Context string // the context that it is from, if any
	Hosts   []string
	CA      []byte // PEM
	Token   api.TokenText
}

// Connect makes the client that flags, environment and context ask for.
func (a *App) Connect(ctx context.Context) (*client.Client, error) {
	x, err := a.Access(ctx)
	if err != nil {
		return nil, err
	}
	return a.NewClient(x.Hosts, x.CA, x.Token.String())
}

// Access finds hosts, CA and token by flags, environment and context.
func (a *App) Access(ctx context.Context) (x Access, err error) {
	hosts, tokenText := a.Flags.Hosts, a.Flags.Token
	if len(hosts) == 0 {
		hosts = SplitList(a.Getenv("VCN_HOST"))
	}
	if tokenText == "" {
		tokenText = a.Getenv("VCN_TOKEN")
	}
	saved, err := a.ContextInUse(len(hosts) > 0 && tokenText != "")
	if err != nil {
		return x, err
	}
	givenHosts := len(hosts) > 0
	if !givenHosts {
		hosts = saved.Hosts
	}
	if a.Project = a.Flags.Project; tokenText == "" {
		tokenText = saved.Token
		if !a.Flags.ProjectGiven {
			a.Project = saved.Project
		}
	}
	token, err := api.ParseToken(tokenText)
	if err != nil {
		return x, Usage("the token is not one of vcn: it reads vcn.KIND.….…", "Ask the operator for one, and copy the whole line")
	}
	a.Operator, a.Session = token.Kind == api.TokenOperator, token.IsSession()
	a.SystemRoots = a.WantsSystemRoots() || saved.SystemRoots && !givenHosts
	ca := []byte(saved.CA)
	if !isCAOf(ca, token) {
		// The saved CA, if any, is not this token's.
		if !givenHosts {
			return x, &api.Problem{Status: 421, Code: api.CodeWrongCluster,
				Detail: fmt.Sprintf("the token is of another cluster of hosts than the context %q", saved.Name)}
		}
		if ca, err = a.FetchTokenCA(ctx, hosts, token); err != nil {
			return x, err
		}
	}
	return Access{saved.Name, hosts, ca, token}, nil
}

func (a *App) NewClient(hosts []string, ca []byte, token string) (*client.Client, error) {
	dial, err := a.dial()
	if err != nil {
		return nil, err
	}
	var mu sync.Mutex
	told := map[string]bool{}
	noteRetry := func(host string, err error) {
		mu.Lock()
		defer mu.Unlock()
		if a.ExpectsAbsentHosts {
			return
		}
		if !told[host] && !(len(hosts) == 1 && errors.Is(err, client.ErrWrongCluster)) {
			told[host] = true
			first, _, _ := strings.Cut(strings.TrimPrefix(err.Error(), host+": "), "\n")
			a.Note("%s cannot serve now (%s); trying on", host, Printable(first))
		}
	}
	return client.New(client.Config{
		Hosts: hosts, CA: ca, SystemRoots: a.SystemRoots, Token: token, Project: a.Project,
		Dial: dial, Transport: a.Transport, OnWarning: a.warnOnce, OnRetry: noteRetry, OnStale: a.warnOfStale,
	})
}

// ContextInUse is the context named by --context or the current one. Without
// one it is an error, unless nothing is needed from it.
func (a *App) ContextInUse(optional bool) (SavedContext, error) {
	if optional && a.Flags.Context == "" {
		return SavedContext{}, nil
	}
	c, err := a.KnownContexts()
	if err != nil {
		return SavedContext{}, err
	}
	name := a.Flags.Context
	if name == "" {
		name = c.Current
	}
	if name == "" && len(c.Contexts) > 0 {
		return SavedContext{}, Usage("no context is in use", "Use one: vcnctl context use NAME", api.FieldError{Field: "--context", Want: c.Names()})
	}
	if name == "" {
		return SavedContext{}, Usage("no cluster of hosts is known yet",
			"Log in: vcnctl login URL. Or with a token: vcnctl context add NAME --host https://ADDRESS:PORT --token TOKEN")
	}
	saved := c.Find(name)
	if saved == nil {
		return SavedContext{}, Usage("there is no such context", "", api.FieldError{Field: "--context", Value: name, Want: c.Names()})
	}
	return *saved, nil
}

// FetchAnyCA gets the CA from the first host that can be reached.
func (a *App) FetchAnyCA(ctx context.Context, hosts []string, fingerprint string) ([]byte, error) {
	dial, err := a.dial()
	if err != nil {
		return nil, err
	}
	return client.FetchAnyCA(ctx, dial, hosts, fingerprint)
}

// dial returns the way to the hosts: through the environment's proxy, if it names one.
func (a *App) dial() (client.Dial, error) {
	dial, err := proxy.FromEnvironment(a.Getenv)
	var field api.FieldError
	if errors.As(err, &field) {
		return nil, Usage("the proxy cannot be used", "Correct the variable, or unset it", field)
	}
	if dial == nil {
		return a.Direct, err
	}
	return dial, err
}

func PEMFingerprint(b []byte) string {
	block, _ := pem.Decode(b)
	if block == nil {
		return ""
	}
	cert, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return ""
	}
	return client.Fingerprint(cert)
}

func SplitList(s string) []string {
	return slices.DeleteFunc(strings.FieldsFunc(s, func(r rune) bool { return r == ',' || r == ' ' }), func(x string) bool { return x == "" })
}

// isCAOf reports whether a CA in PEM is one that a token's cluster of hosts has or had.
func isCAOf(ca []byte, token api.TokenText) bool {
	block, _ := pem.Decode(ca)
	if block == nil {
		return false
	}
	cert, err := x509.ParseCertificate(block.Bytes)
	return err == nil && (client.Fingerprint(cert) == token.CAFingerprint || len(cert.URIs) == 1 && cert.URIs[0].Host == token.ClusterID)
}

// IsLogin reports whether the context's token is a person's session.
func (s SavedContext) IsLogin() bool {
	t, err := api.ParseToken(s.Token)
	return err == nil && t.IsSession()
}

// Place is the last part of the long names of clusters.
func (x Access) Place() string { return cmp.Or(x.Context, fmt.Sprintf("%.8s", x.Token.ClusterID)) }
