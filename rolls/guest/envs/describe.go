package envs

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// These begin lines of a lock file.
const (
	explicitMark = "@EXPLICIT"
	pipMark      = "# pip: "
)

// lockText lists the address and the SHA-256 of each package, in the form that conda and micromamba install. That form
// has no place for the packages of pip.
func (b builder) lockText(ctx context.Context) (string, error) {
	out, err := b.command(ctx, "micromamba", "list", "--explicit", "--sha256", "--no-pip", "--prefix", b.prefix()).Output()
	if err != nil {
		return "", fmt.Errorf("list the packages: %w", err)
	}
	lines := []string{"# The packages of " + b.String() + ", by vcn-env.", explicitMark}
	for word := range strings.FieldsSeq(string(out)) {
		if strings.Contains(word, "://") {
			lines = append(lines, word)
		}
	}
	for _, path := range b.find("lib/python*/site-packages/*.dist-info/INSTALLER") {
		installer, _ := os.ReadFile(path)
		line := pipMark + strings.Replace(strings.TrimSuffix(filepath.Base(filepath.Dir(path)), ".dist-info"), "-", "==", 1)
		if strings.TrimSpace(string(installer)) != "conda" && !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "\n") + "\n", nil
}

// moduleText returns a module of Lmod that sets the variables which an activation sets, such as JAVA_HOME.
func (b builder) moduleText(ctx context.Context) (string, error) {
	const activate = `env -0; script=$(command micromamba shell activate --shell bash --prefix "$0") || exit; eval "$script" >&2; printf '\0'; env -0`
	out, err := b.command(ctx, "bash", "-c", activate, b.prefix()).Output()
	if err != nil {
		return "", fmt.Errorf("activate it: %w", err)
	}
	before, after, _ := strings.Cut(string(out), "\x00\x00")
	text := fmt.Sprintf("whatis(%q)\n", "a conda environment; its packages are in "+b.lock())
	for _, variable := range slices.Sorted(strings.SplitSeq(after, "\x00")) {
		name, value, _ := strings.Cut(variable, "=")
		switch {
		case slices.Contains(strings.Split(before, "\x00"), variable), isShellState(name):
		case strings.HasSuffix(name, "PATH") && strings.Contains(value, b.prefix()):
			own := slices.DeleteFunc(strings.Split(value, ":"), func(dir string) bool { return !strings.HasPrefix(dir, b.prefix()) })
			text += fmt.Sprintf("prepend_path(%q, %q)\n", name, strings.Join(own, ":"))
		default:
			text += fmt.Sprintf("pushenv(%q, %q)\n", name, value)
		}
	}
	return text, nil
}

// userBase is where pip installs for an account that uses the environment, below the home. Each Python of the same
// version would prefer the packages in ~/.local to its own.
func (e environment) userBase() string { return ".local/envs/" + e.id() }

func (b builder) userBaseModuleText() string {
	return fmt.Sprintf(`local own = pathJoin(os.getenv("HOME") or "/", %q)
pushenv("PYTHONUSERBASE", own)
prepend_path("PATH", pathJoin(own, "bin"))
`, b.userBase())
}

// writeUserBaseScripts does for "conda activate" what userBaseModuleText does for "module load".
func (b builder) writeUserBaseScripts() error {
	activate := fmt.Sprintf(`export VCN_USERBASE_BEFORE="${PYTHONUSERBASE-}" PYTHONUSERBASE="$HOME/%s"
export PATH="$PYTHONUSERBASE/bin:$PATH"
`, b.userBase())
	deactivate := fmt.Sprintf(`vcn_bin="$HOME/%s/bin:"
case $PATH in *"$vcn_bin"*) PATH="${PATH%%%%"$vcn_bin"*}${PATH#*"$vcn_bin"}" ;; esac
if [ -n "${VCN_USERBASE_BEFORE-}" ]; then PYTHONUSERBASE=$VCN_USERBASE_BEFORE; else unset PYTHONUSERBASE; fi
unset VCN_USERBASE_BEFORE vcn_bin
`, b.userBase())
	return cmp.Or(
		b.writeFile(b.prefix()+"/etc/conda/activate.d/vcn-userbase.sh", activate),
		b.writeFile(b.prefix()+"/etc/conda/deactivate.d/vcn-userbase.sh", deactivate),
	)
}

// isShellState reports whether a variable serves only the shell that has activated the environment.
func isShellState(name string) bool {
	return slices.Contains([]string{"", "_", "PS1", "PWD", "OLDPWD", "SHLVL", "CONDA_SHLVL", "CONDA_PROMPT_MODIFIER"}, name)
}

// kernelSpec is Jupyter's kernel.json.
type kernelSpec struct {
	Argv          []string        `json:"argv"`
	DisplayName   string          `json:"display_name"`
	Language      string          `json:"language"`
	InterruptMode string          `json:"interrupt_mode,omitempty"`
	Env           json.RawMessage `json:"env,omitempty"`
	Metadata      json.RawMessage `json:"metadata,omitempty"`
}

// writeKernels offers the environment's kernels to Jupyter. They load the default version of the module, because
// notebooks keep the name of their kernel.
func (b builder) writeKernels() error {
	for _, path := range b.find("share/jupyter/kernels/*/kernel.json") {
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		kernel := filepath.Base(filepath.Dir(path))
		var spec kernelSpec
		if err := json.Unmarshal([]byte(strings.ReplaceAll(string(text), b.prefix()+"/bin/", "")), &spec); err != nil {
			return fmt.Errorf("read the kernel %s: %w", kernel, err)
		}
		load := ". /etc/profile.d/lmod.sh && module load " + b.name + ` && exec "$@"`
		spec.Argv = slices.Concat([]string{"/bin/bash", "-c", load, kernel}, spec.Argv)
		spec.DisplayName = b.name + " (" + spec.Language + ")"
		if text, err = json.Marshal(spec); err != nil {
			return err
		}
		if err := b.writeFile(kernelsDir+b.name+"."+kernel+"/kernel.json", string(text)); err != nil {
			return err
		}
	}
	return nil
}
