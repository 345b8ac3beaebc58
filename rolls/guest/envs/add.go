package envs

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"vcn/rolls/guest/node"
)

const (
	// workDir has the downloads. It is on the frontend's own disk, so that the homes hold only the result.
	workDir = "/var/cache/vcn-env/"
	// buildMark names the tree that is being built.
	buildMark = treesDir + ".building"
)

// builder builds an environment.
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
	content, err := os.ReadFile(file)
	if err != nil {
		return fmt.Errorf("FILE: %q: %s; want an environment.yml, or a lock file", file, node.Reason(err))
	}
	b := builder{e, n, cuda}
	b.removeWork() // a power cut may have left it
	defer b.removeWork()
	if n.Exists(e.prefix()) {
		return fmt.Errorf("%s exists, and vcn-env has not made it: choose another name", e.prefix())
	}
	if err := cmp.Or(n.Write(buildMark, e.id(), os.O_SYNC), os.MkdirAll(n.Path(workDir), 0o755)); err != nil {
		return fmt.Errorf("begin %s: %w", e, err)
	}
	spec := newSpec(content)
	if err := b.installPackages(ctx, file, spec); err != nil {
		return fmt.Errorf("%s was not added: %w", e, err)
	}
	if strings.Contains(string(spec), pipMark) {
		fmt.Fprintf(os.Stderr, "vcn-env: %s lacks the packages of pip that %s names in comments\n", e, file)
	}
	if spec.isForeignLock() {
		fmt.Fprintf(os.Stderr, "vcn-env: %s names packages for macOS or Windows, whose programs do not run here; %s\n", file, exportAdvice)
	}
	if err := b.publish(ctx); err != nil {
		_ = removeFiles(n, e)
		return fmt.Errorf("%s was not added: %w", e, err)
	}
	fmt.Printf("Added %s. Use it with: module load %s\nIts lock file: %s\n", e, e.name, e.lock())
	return nil
}

// removeWork removes the downloads, and a tree that has not got its lock file.
func (b builder) removeWork() {
	_ = os.RemoveAll(b.node.Path(workDir))
	if id := b.node.Text(buildMark); slices.Contains(b.node.Names(treesDir), id) && !b.node.Exists(locksDir+id+lockSuffix) {
		_ = os.RemoveAll(b.node.Path(treesDir + id))
	}
	_ = os.Remove(b.node.Path(buildMark))
}

// find returns the files of the new environment that match a pattern.
func (b builder) find(pattern string) []string {
	paths, _ := filepath.Glob(b.node.Path(b.prefix() + "/" + pattern))
	return paths
}

func (b builder) hasPython() bool { return b.find("bin/python") != nil }
func (b builder) python() string  { return b.node.Path(b.prefix() + "/bin/python") }

func (b builder) siteChannels() []string { return spec(b.node.Text(siteSettings)).list("channels") }

// command prepares a program that keeps its caches in workDir.
func (b builder) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Env = append(os.Environ(), "HOME="+workDir, "MAMBA_ROOT_PREFIX="+workDir+"mamba", "MAMBA_ALWAYS_COPY=true")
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

func (b builder) installPackages(ctx context.Context, file string, spec spec) error {
	micromamba := func(step string, args ...string) error {
		return b.runStep(ctx, step, slices.Concat([]string{"micromamba"}, args, []string{"--yes", "--no-pyc", "--prefix", b.prefix()})...)
	}
	if err := micromamba("install the packages", "create", "--file", file); err != nil {
		return fmt.Errorf("%w%s", err, spec.advice(file, b.siteChannels()))
	}
	if b.find("conda-meta/*.json") == nil {
		return fmt.Errorf("%s names no package; want a list under dependencies", file)
	}
	if !b.hasPython() {
		return nil
	}
	if !spec.isLock() {
		if err := b.copyEditables(ctx); err != nil {
			return err
		}
	}
	if !spec.isLock() && b.find("conda-meta/ipykernel-*.json") == nil {
		if err := micromamba("add a Jupyter kernel", "install", "--freeze-installed", "ipykernel"); err != nil {
			return fmt.Errorf("%w; name a version of ipykernel in %s that fits", err, file)
		}
	}
	// Other accounts cannot save bytecode in the tree. Many packages have some file that does not compile.
	_ = b.runStep(ctx, "compile Python's modules", b.python(), "-m", "compileall", "-qq", "-j0", "-x", "/tests?/", b.prefix()+"/lib")
	return ctx.Err()
}

// publish writes the files by which people find the environment.
func (b builder) publish(ctx context.Context) error {
	lock, err := b.lockText(ctx)
	if err != nil {
		return err
	}
	module, err := b.moduleText(ctx)
	if err != nil {
		return err
	}
	if b.hasPython() {
		module += b.userBaseModuleText()
		if err := b.writeUserBaseScripts(); err != nil {
			return err
		}
	}
	size, err := shareTree(b.node.Path(b.prefix()))
	if err != nil {
		return fmt.Errorf("make it readable for all: %w", err)
	}
	if err := b.writeFile(b.sizeFile(), strconv.FormatInt(size, 10)); err != nil {
		return err
	}
	if err := b.runStep(ctx, "write it to the disk", "sync", "--file-system", b.node.Path(b.prefix())); err != nil {
		return err
	}
	if err := b.writeFile(b.lock(), lock); err != nil {
		return err
	}
	if err := b.writeFile(b.module(), module); err != nil {
		return err
	}
	return b.writeKernels()
}

// shareTree lets everybody read a tree, and only its owner change it. No program stays set-user-ID. It returns the size.
func shareTree(root string) (size int64, err error) {
	err = filepath.Walk(root, func(path string, info fs.FileInfo, err error) error {
		if err != nil || info.Mode().Type() == fs.ModeSymlink {
			return err
		}
		size += info.Size()
		mode := fs.FileMode(0o644)
		if info.Mode()&0o100 != 0 {
			mode = 0o755
		}
		if info.Mode()&^fs.ModeType == mode {
			return nil
		}
		return os.Chmod(path, mode)
	})
	return size, err
}

func (b builder) writeFile(name, text string) error {
	return b.node.Replace(name, node.File{Content: []byte(text), Mode: 0o644, UID: os.Getuid(), GID: os.Getgid()})
}
