package files

import (
	"bufio"
	"context"
	"crypto/sha256"
	_ "embed"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strconv"
	"strings"
	"time"

	"al.essio.dev/pkg/shellescape"

	"vcn/api"
)

//go:embed transfer.pl
var transferProgram string

const (
	answerMark     = "vcn-answer"
	answerBytesMax = 2 << 20 // of one run
	listedMax      = 100
)

// Errors of a Program, beside those of a session.
var (
	ErrNoUpload  = errors.New("there is no such upload")
	ErrOvertaken = errors.New("another request has changed the upload")
	ErrHomeFull  = errors.New("the home has no room for the record of an upload")
)

// refusals has the error for each kind of answer that is one.
var refusals = map[string]error{
	"full": ErrFull, "homefull": ErrHomeFull, "denied": fs.ErrPermission, "missing": fs.ErrNotExist, "nofolder": ErrNoFolder,
	"taken": fs.ErrExist, "exists": ErrWouldReplace, "gone": ErrNoUpload, "overtaken": ErrOvertaken, "failed": ErrFailed,
}

// Channel is the input and output of a command. Close ends all reads and writes.
type Channel interface {
	io.ReadWriteCloser
	CloseWrite() error
}

// Program runs transfer.pl as an account, by a function that starts a command on the frontend.
type Program func(ctx context.Context, command string) (Channel, error)

// run is one run of the program. It ends with its context, or when the frontend holds it up for a minute.
type run struct {
	channel Channel
	lines   *bufio.Scanner
	silence *time.Timer
	unhook  func() bool
}

// answer is a line of the program.
type answer struct {
	kind    string
	numbers [3]int64
	texts   [3]string
}

func (p Program) start(ctx context.Context, args ...string) (*run, error) {
	// The program comes first on the input, so that it does not fill each list of processes. sysread takes no more than it.
	const loader = `$n = shift; sysread(STDIN, $p, $n - length $p, length $p) or exit 1 while length $p < $n; eval $p; die if $@`
	words := []string{"env", "LC_ALL=C", "perl", "-e", loader, "--", strconv.Itoa(len(transferProgram)),
		api.PartRecords, api.PartPrefix, api.PartSyncedSuffix, strconv.Itoa(int(api.PartLifetime.Seconds()))}
	channel, err := p(ctx, shellescape.QuoteCommand(append(words, args...)))
	if err != nil {
		return nil, err
	}
	hangUp := func() { channel.Close() }
	r := &run{channel, bufio.NewScanner(io.LimitReader(channel, answerBytesMax)), time.AfterFunc(silenceTimeMax, hangUp), context.AfterFunc(ctx, hangUp)}
	_, _ = r.Write([]byte(transferProgram)) // the missing answer tells of a failure
	return r, nil
}

func (r *run) close() {
	r.unhook()
	r.silence.Stop()
	r.channel.Close()
}

// Write sends input to the program.
func (r *run) Write(b []byte) (int, error) {
	r.silence.Reset(silenceTimeMax)
	defer r.silence.Stop()
	n, err := r.channel.Write(b)
	if err != nil {
		err = ErrBroken
	}
	return n, err
}

// next returns the next answer, and its error if it is a refusal. It skips what the login prints.
func (r *run) next() (answer, error) {
	r.silence.Reset(silenceTimeMax)
	defer r.silence.Stop()
	for r.lines.Scan() {
		if a, ok := parseAnswer(r.lines.Text()); ok {
			return a, refusals[a.kind]
		}
	}
	return answer{}, ErrBroken
}

// expect is next for an answer of one kind.
func (r *run) expect(kind string) (answer, error) {
	a, err := r.next()
	if err == nil && a.kind != kind {
		err = ErrBroken
	}
	return a, err
}

func parseAnswer(line string) (a answer, ok bool) {
	fields := strings.Split(line, " ")
	if len(fields) != 8 || fields[0] != answerMark {
		return a, false
	}
	a.kind = fields[1]
	for i := range 3 {
		number, wrongNumber := strconv.ParseUint(fields[2+i], 10, 62) // sums of two do not overflow
		text, wrongText := hex.DecodeString(strings.TrimPrefix(fields[5+i], "x"))
		if wrongNumber != nil || wrongText != nil {
			return a, false
		}
		a.numbers[i], a.texts[i] = int64(number), string(text)
	}
	return a, true
}

// ask runs an operation that has one answer.
func (p Program) ask(ctx context.Context, kind string, args ...string) (answer, error) {
	r, err := p.start(ctx, args...)
	if err != nil {
		return answer{}, err
	}
	defer r.close()
	return r.expect(kind)
}

// Version identifies the content that a file has at one time.
type Version struct {
	ETag      string
	SizeBytes int64
}

// Version returns the present version of a file.
func (p Program) Version(ctx context.Context, name string) (Version, error) {
	a, err := p.ask(ctx, "version", "version", name)
	if err != nil {
		return Version{}, err
	}
	sum := sha256.Sum256([]byte(a.texts[0]))
	return Version{fmt.Sprintf(`"%x"`, sum[:16]), a.numbers[0]}, nil
}

// Space returns the room in a folder, and the account's unfinished uploads. It deletes those that have expired.
func (p Program) Space(ctx context.Context, folder string) (api.FileSpace, error) {
	r, err := p.start(ctx, "measure", folder)
	if err != nil {
		return api.FileSpace{}, err
	}
	defer r.close()
	uploads := []api.FileUpload{}
	for range listedMax + 1 {
		a, err := r.next()
		if err != nil {
			return api.FileSpace{}, err
		}
		if a.kind == "space" {
			return api.FileSpace{UsedBytes: a.numbers[0], FreeBytes: a.numbers[1], Quota: a.numbers[2] != 0, Uploads: uploads}, nil
		}
		if IsUploadID(a.texts[0]) {
			uploads = append(uploads, a.upload())
		}
	}
	return api.FileSpace{}, ErrBroken
}
