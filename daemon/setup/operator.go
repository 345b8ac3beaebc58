package setup

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/client"
	"vcn/daemon/bootstrap"
	"vcn/daemon/config"
	"vcn/daemon/identity"
	"vcn/internal/subprocess"
)

// savedContext is what "vcnctl context list" says of a context.
type savedContext struct {
	Name      string `json:"name"`
	ClusterID string `json:"clusterId"`
	Project   string `json:"project"`
}

// vcnctl runs that program for the operator, and decodes its answer.
func vcnctl[T any](ctx context.Context, stdin string, args ...string) (answer T, err error) {
	out, err := subprocess.Vcnctl(ctx, stdin, append(args, "-o", "json")...)
	if err == nil {
		err = json.Unmarshal([]byte(out), &answer)
	}
	return answer, err
}

func findContext(ctx context.Context, wanted func(savedContext) bool) (savedContext, error) {
	list, err := vcnctl[api.List[savedContext]](ctx, "", "context", "list")
	if i := slices.IndexFunc(list.Items, wanted); i >= 0 {
		return list.Items[i], nil
	}
	return savedContext{}, err
}

// checkContextName refuses a site's name that the operator's vcnctl uses for another site.
func checkContextName(ctx context.Context, name string) error {
	taken, err := findContext(ctx, func(c savedContext) bool { return c.Name == name })
	if taken.Name != "" {
		return api.FieldError{Field: "--name", Value: name, Want: "a name that none of your contexts has. If that site is gone, run: vcnctl context remove " + name}
	}
	return err
}

// welcomeOperator gives the operator what she needs for a first cluster, and prints the next steps. token is empty in
// a second run.
func (s Server) welcomeOperator(ctx context.Context, c config.Config, token string, o InitOptions) error {
	saved, err := s.ensureContext(ctx, c, token, o)
	if err != nil {
		return err
	}
	if err := s.ensureSSHKey(ctx); err != nil {
		return err
	}
	in := []string{"--context", saved.Name}
	var status api.Status
	var join api.Token
	err = await(ctx, func(ctx context.Context) (err error) {
		status, err = vcnctl[api.Status](ctx, "", append(in, "status")...)
		if err == nil && (status.HostsAlive == 0 || status.Forming && status.HostsAlive >= status.Expect) {
			err = errors.New("this host has not registered")
		}
		return err
	})
	if err == nil {
		join, err = vcnctl[api.Token](ctx, "", append(in, "token", "create", "--kind", "join", "--note", "made by vcnd init")...)
	}
	if err != nil {
		return err
	}
	s.say("\nThe site %s runs.", status.Name)
	if status.Forming {
		s.say("It takes reservations once it has %d hosts. Run this on each other server, within an hour:", status.Expect)
	} else {
		s.say("To add a server, run this there within an hour:")
	}
	s.say("\n  vcnd join --host https://%s --token %s", c.APIAddress(), join.Secret)
	s.say("\nThen reserve a cluster here, and run a job:\n")
	s.say("  vcnctl reserve first --workers 2 --for 8h --rolls slurm --wait\n  vcnctl ssh first -- srun -N2 hostname")
	s.sayLoginLink(ctx, c, saved)
	s.say("\nBefore production, set up what is missing. vcnctl doctor keeps this list, and the pages are in /usr/share/doc/vcn.\n")
	for _, lack := range c.Lacks().Advice() {
		s.say("  * %s.\n    See %s", strings.ToUpper(lack.Problem[:1])+lack.Problem[1:], lack.Manual)
	}
	return nil
}

// ensureContext returns the operator's context for this site. It adds one if she has none, with a first project.
func (s Server) ensureContext(ctx context.Context, c config.Config, token string, o InitOptions) (savedContext, error) {
	id, err := identity.Load(c.DataDir)
	if err != nil {
		return savedContext{}, err
	}
	saved, err := findContext(ctx, func(c savedContext) bool { return c.ClusterID == id.ClusterID })
	if saved.Name != "" || err != nil {
		return saved, err
	}
	var name string
	err = await(ctx, func(ctx context.Context) (err error) {
		if token == "" {
			made, err := bootstrap.OperatorToken(ctx, c, bootstrap.TokenOptions{})
			if token = made.Secret; err != nil {
				return err
			}
		}
		name, err = ensureProject(ctx, client.Config{Hosts: []string{c.APIAddress()}, CA: id.CA, Token: token}, o.Project)
		return err
	})
	if err != nil {
		return saved, err
	}
	// vcnctl puts the first of these into invitations.
	hosts := strings.Join(slices.Compact([]string{"https://" + c.UserAPIAddress(), "https://" + c.APIAddress()}), ",")
	saved, err = vcnctl[savedContext](ctx, token, "context", "add", name, "--use", "--host", hosts, "--token", "-", "--project", o.Project)
	if err == nil {
		s.say("Made the operator's context %s for vcnctl, in the project %s.", name, o.Project)
	}
	return saved, err
}

// ensureProject creates a project unless it exists, and returns the name of the site.
func ensureProject(ctx context.Context, site client.Config, project string) (string, error) {
	c, err := client.New(site)
	if err != nil {
		return "", err
	}
	defer c.Close()
	status, err := c.Status(ctx, client.StatusQuery{})
	if err != nil {
		return "", err
	}
	if _, err = c.Project(ctx, project); err != nil {
		_, err = c.CreateProject(ctx, api.ProjectSpec{Name: project})
	}
	return status.Name, err
}

// ensureSSHKey makes the operator a key pair if she has none that vcnctl reserve would find.
func (s Server) ensureSSHKey(ctx context.Context) error {
	dir := filepath.Join(subprocess.CallerHome(), ".ssh")
	for _, name := range []string{"id_ed25519", "id_ed25519.pub", "id_ecdsa.pub", "id_rsa.pub"} {
		if _, err := os.Stat(filepath.Join(dir, name)); err == nil {
			return nil
		}
	}
	key := filepath.Join(dir, "id_ed25519")
	for _, args := range [][]string{{"mkdir", "-p", "-m", "700", dir}, {"ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key}} {
		if _, err := subprocess.OutputAsCaller(exec.CommandContext(ctx, args[0], args[1:]...)); err != nil {
			return fmt.Errorf("make an ssh key: %w", err)
		}
	}
	s.say("Made the ssh key %s, without a passphrase, for logging in to clusters.", key)
	return nil
}

// sayLoginLink invites the operator to the first project. The site works without that, so a failure only changes the advice.
func (s Server) sayLoginLink(ctx context.Context, c config.Config, saved savedContext) {
	person := cmp.Or(os.Getenv("SUDO_USER"), "admin")
	invitation, err := vcnctl[api.Invitation](ctx, "", "--context", saved.Name, "member", "invite", person, "--role", "manager")
	if err != nil {
		s.say("\nFor a link into the web UI, run: vcnctl login --web")
		return
	}
	s.say("\nThis link logs a browser in as a manager of the project %s. It works once, for seven days:\n", saved.Project)
	s.say("  https://%s%s", c.UserAPIAddress(), invitation.Path)
}
