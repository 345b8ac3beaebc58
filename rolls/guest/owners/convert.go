package owners

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strconv"
	"strings"

	"vcn/rolls/guest/node"
)

const (
	// absentFile has a line "NAME UID" for accounts of the project that the cluster lacks. A former name of one of its
	// own accounts has that account's uid.
	absentFile = "/etc/vcn/absent-users"

	listName = "owners"
	listFile = recordsDir + "/" + listName
	// leftoverName stays behind if the roll's released versions are interrupted while they park files. They set no mark for that.
	leftoverName = listName + ".new"
)

// ErrUnconverted says that a volume needs Convert.
var ErrUnconverted = errors.New("the files have the user ids of another cluster")

// cluster is what a node knows of accounts.
type cluster struct {
	accounts []node.Account
	present  map[int]string // their names, by uid
	uids     map[string]int // of those and of the absent ones
}

func readCluster(n node.Node) cluster {
	c := cluster{present: map[int]string{}, uids: map[string]int{}}
	for row := range strings.Lines(n.Text(absentFile)) {
		name, number, _ := strings.Cut(strings.TrimSpace(row), " ")
		if uid, err := strconv.Atoi(number); err == nil {
			c.uids[name] = uid
		}
	}
	c.accounts, _ = n.Accounts()
	for _, a := range c.accounts {
		c.present[a.UID], c.uids[a.Name] = a.Name, a.UID
	}
	return c
}

// volume is a mounted file system.
type volume struct {
	node.Node
	records *records
	saved   string // the text of its list
	// chown gives files to other uids and gids, by their present ones.
	chown func(dir string, to map[int]int) error
}

func (v *volume) readList(c cluster) (list, error) {
	text, err := os.ReadFile(v.records.Path(listName))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	v.saved = string(text)
	lines, err := parseList(v.saved)
	lines.aim(c)
	return lines, err
}

// save returns when the list is on the disk. The journal then has all earlier changes of owners, too.
func (v *volume) save(lines list) error {
	text := lines.String()
	if text == v.saved {
		return nil
	}
	if err := v.records.save(listName, text); err != nil {
		return err
	}
	v.saved = text
	return nil
}

// Convert gives the files of the file system at dir to the node's accounts, and lists those there.
// If Share has set the mode of dir, Convert adapts it to the accounts.
func Convert(n node.Node, dir string) error {
	if err := (&volume{Node: node.At(dir), chown: chownAll}).convert(readCluster(n)); err != nil {
		return err
	}
	return adaptMode(n, dir)
}

func (v *volume) convert(c cluster) (err error) {
	if v.records, err = makeRecords(v.Path("/")); err != nil {
		return err
	}
	defer v.records.close()
	lines, err := v.readList(c)
	if err != nil {
		return err
	}
	wasInterrupted := v.records.Exists(leftoverName)
	for _, l := range lines {
		l.moving = l.moving || wasInterrupted
	}
	if lines.needConversion(c) {
		if err := v.park(lines); err != nil {
			return err
		}
		if err := v.unpark(lines); err != nil {
			return err
		}
	}
	if err := v.save(lines.withAccountsOf(c)); err != nil || !wasInterrupted {
		return err
	}
	return os.Remove(v.records.Path(leftoverName))
}

// park takes the files from the uids that their lines give up.
func (v *volume) park(lines list) error {
	to := map[int]int{}
	for _, l := range lines {
		if l.now != l.want && l.now != l.parked {
			to[l.now], l.moving = l.parked, true
		}
	}
	return v.move(lines, to)
}

// unpark gives parked files the uids that their lines want.
func (v *volume) unpark(lines list) error {
	to := map[int]int{}
	for _, l := range lines {
		l.moving = (l.moving || l.now != l.want) && l.want != l.parked
		if l.now = l.want; l.moving {
			to[l.parked] = l.want
		}
	}
	err := v.move(lines, to)
	for _, l := range lines {
		l.moving = false
	}
	return err
}

// move saves the list, and then changes the owners of files.
func (v *volume) move(lines list, to map[int]int) error {
	if err := v.save(lines); err != nil || len(to) == 0 {
		return err
	}
	return v.chown(v.Path("/"), to)
}

// CheckList returns ErrUnconverted if a volume with this list needs a conversion. It is for a volume that is not mounted.
func CheckList(n node.Node, r io.Reader) error {
	text, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	lines, err := parseList(string(text))
	if err != nil {
		return err
	}
	c := readCluster(n)
	if lines.aim(c); lines.needConversion(c) {
		return ErrUnconverted
	}
	return nil
}

// CheckReadOnly returns an error if an account would own another's files in the file system at dir, which takes no writes.
func CheckReadOnly(n node.Node, dir string) error {
	r, err := openRecords(dir)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, errForeignRecords) {
		return nil
	} else if err != nil {
		return err
	}
	defer r.close()
	c := readCluster(n)
	lines, err := (&volume{Node: node.At(dir), records: r}).readList(c)
	for _, l := range lines {
		if account := c.present[l.now]; account != "" && l.now != l.want {
			return fmt.Errorf("%s would own the files of %s in %s, which is read-only; restart the frontend", account, l.name, dir)
		}
	}
	return err
}
