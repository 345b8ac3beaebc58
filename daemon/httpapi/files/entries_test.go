package files

import (
	"io"
	"io/fs"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pkg/sftp"

	"vcn/api"
)

// hugeFolder is an SFTP server's only folder. It counts the entries that it has given out.
type hugeFolder struct {
	entries int64
	sent    atomic.Int64
}

func (f *hugeFolder) Filelist(r *sftp.Request) (sftp.ListerAt, error) {
	if r.Method == "List" {
		return f, nil
	}
	return &hugeFolder{entries: 1}, nil
}

func (f *hugeFolder) ListAt(into []fs.FileInfo, offset int64) (int, error) {
	n := max(min(int64(len(into)), f.entries-offset), 0)
	for i := range n {
		into[i] = folderInfo{}
	}
	f.sent.Add(n)
	if n == 0 {
		return 0, io.EOF
	}
	return int(n), nil
}

type folderInfo struct{}

func (folderInfo) Name() string       { return "a" }
func (folderInfo) Size() int64        { return 0 }
func (folderInfo) Mode() fs.FileMode  { return fs.ModeDir }
func (folderInfo) ModTime() time.Time { return time.Time{} }
func (folderInfo) IsDir() bool        { return true }
func (folderInfo) Sys() any           { return nil }

func (f *hugeFolder) open(t *testing.T) *Session {
	s, err := Open(t.Context(), func() (io.ReadWriteCloser, error) {
		here, there := net.Pipe()
		go sftp.NewRequestServer(there, sftp.Handlers{FileList: f}).Serve()
		return here, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}

func TestListStopsReadingAtItsCountOfEntries(t *testing.T) {
	for entries, more := range map[int64]bool{api.FolderItemsMax: false, 1 << 40: true} {
		server := &hugeFolder{entries: entries}
		folder, err := server.open(t).List("/")
		if err != nil || len(folder.Items) != api.FolderItemsMax || folder.More != more {
			t.Errorf("of %d entries, %d are listed, with more %t: %v", entries, len(folder.Items), folder.More, err)
		}
		if sent := server.sent.Load(); sent > api.FolderItemsMax+1000 {
			t.Errorf("%d entries were read", sent)
		}
	}
}
