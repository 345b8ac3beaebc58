package envs

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"vcn/rolls/guest/node"
)

const (
	// workDir is on the frontend's own disk, so that the homes hold only the result.
	workDir      = "/var/cache/vcn-env/"
	partialImage = imagesDir + ".partial"
)

// builder builds an environment in workDir.
type builder struct {
	environment
	node node.Node
	cuda string
}

// add builds and publishes the next version of an environment. After an error nothing of it is left.
func add(ctx context.Context, n node.Node, name, file, cuda string) error {
	e, err := nextVersion(n, name)
	if err != nil {
		return err
	}
	spec, err := os.ReadFile(file)
	if err != nil {
		return fmt.Errorf("FILE: %q: %s; want an environment.yml, or a lock file", file, node.Reason(err))
	}
	b := builder{e, n, cuda}
	b.removeWork() // a power cut may have left it
	defer b.removeWork()
	if err := cmp.Or(n.Write(partialImage, "", 0), os.MkdirAll(n.Path(workDir), 0o755)); err != nil {
		return fmt.Errorf("begin %s: %w", e, err)
	}
	isLock := strings.Contains(string(spec), explicitMark)
	if err := b.installPackages(ctx, file, isLock); err != nil {
		return fmt.Errorf("%s was not added: %w", e, err)
	}
	if strings.Contains(string(spec), pipMark) {
		fmt.Fprintf(os.Stderr, "vcn-env: %s lacks the packages of pip that %s names in comments\n", e, file)
	}
	if err := b.publish(ctx); err != nil {
		_ = removeFiles(n, e)
		return fmt.Errorf("%s was not added: %w", e, err)
	}
	fmt.Printf("Added %s. Use it with: module load %s\nIts lock file: %s\n", e, e.name, e.lock())
	return nil
}

func (b builder) removeWork() {
	_ = os.RemoveAll(b.node.Path(workDir))
	_ = os.Remove(b.node.Path(partialImage))
}

// find returns the files of the new environment that match a pattern.
func (b builder) find(pattern string) []string {
	paths, _ := filepath.Glob(b.node.Path(workDir + b.id() + "/" + pattern))
	return paths
}

// command prepares a program that sees workDir in the place of mountsDir. Packages write their final path into files.
func (b builder) command(ctx context.Context, args ...string) *exec.Cmd {
	const bind = `mount --bind "$0" ` + mountsDir + ` && exec "$@"`
	cmd := exec.CommandContext(ctx, "unshare", slices.Concat([]string{"--mount", "sh", "-c", bind, b.node.Path(workDir)}, args)...)
	cmd.Env = append(os.Environ(), "HOME="+mountsDir, "MAMBA_ROOT_PREFIX="+mountsDir+".mamba")
	if b.cuda != "" {
		cmd.Env = append(cmd.Env, "CONDA_OVERRIDE_CUDA="+b.cuda)
	}
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd
}

// runStep says what comes next, and shows the program's progress.
func (b builder) runStep(ctx context.Context, step string, args ...string) error {
	fmt.Fprintln(os.Stderr, "vcn-env:", step)
	cmd := b.command(ctx, args...)
	cmd.Stdout = os.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s: %s: %w", step, filepath.Base(args[0]), err)
	}
	return nil
}

func (b builder) installPackages(ctx context.Context, file string, isLock bool) error {
	micromamba := func(step string, args ...string) error {
		return b.runStep(ctx, step, slices.Concat([]string{"micromamba"}, args, []string{"--yes", "--no-pyc", "--prefix", b.prefix()})...)
	}
	if err := micromamba("install the packages", "create", "--file", file); err != nil {
		return err
	}
	if b.find("conda-meta/*.json") == nil {
		return fmt.Errorf("%s names no package; want a list under dependencies", file)
	}
	if b.find("bin/python") == nil {
		return nil
	}
	if !isLock && b.find("conda-meta/ipykernel-*.json") == nil {
		if err := micromamba("add a Jupyter kernel", "install", "--freeze-installed", "ipykernel"); err != nil {
			return fmt.Errorf("%w; name a version of ipykernel in %s that fits", err, file)
		}
	}
	// Python cannot save bytecode in a read-only tree. Many packages have some file that does not compile.
	_ = b.runStep(ctx, "compile Python's modules", b.prefix()+"/bin/python", "-m", "compileall", "-qq", "-j0", "-x", "/tests?/", b.prefix()+"/lib")
	return ctx.Err()
}

// publish packs the environment, and writes the files by which people find it.
func (b builder) publish(ctx context.Context) error {
	lock, err := b.lockText(ctx)
	if err != nil {
		return err
	}
	module, err := b.moduleText(ctx)
	if err != nil {
		return err
	}
	partial := b.node.Path(partialImage)
	err = b.runStep(ctx, "pack it into "+imagesDir, "mksquashfs", b.prefix(), partial,
		"-noappend", "-exit-on-error", "-quiet", "-all-root", "-no-xattrs", "-comp", "lz4", "-mem", "128M", "-action", "chmod(a+rX)@true")
	if err != nil {
		return err
	}
	if err := b.command(ctx, "sync", partial).Run(); err != nil {
		return fmt.Errorf("write %s: %w", b.image(), err)
	}
	if err := b.writeFile(b.lock(), lock); err != nil {
		return err
	}
	if err := os.Rename(partial, b.node.Path(b.image())); err != nil {
		return err
	}
	if err := b.writeFile(b.module(), module); err != nil {
		return err
	}
	return b.writeKernels()
}

func (b builder) writeFile(name, text string) error {
	return b.node.Replace(name, node.File{Content: []byte(text), Mode: 0o644, UID: os.Getuid(), GID: os.Getgid()})
}
