//go:build labguest && labencrypt

package labguest

import (
	"bytes"
	"crypto/aes"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/crypto/xts"
	"golang.org/x/sys/unix"

	"vcn/daemon/identity"
)

const (
	searchChunk = 4 << 20
	// searchOverlap is longer than any secret, and a multiple of each size of sectors.
	searchOverlap = 4096
)

// secret is something that a stolen disk must not show in any of its forms.
type secret struct {
	name  string
	forms [][]byte
}

// key returns a secret with the forms in which files keep keys.
func key(t *testing.T, name string, value []byte) secret {
	t.Helper()
	if len(value) < 12 {
		t.Fatalf("%s has only %d bytes", name, len(value))
	}
	return secret{name, [][]byte{value, []byte(base64.StdEncoding.EncodeToString(value)), []byte(hex.EncodeToString(value))}}
}

// readHostKeys returns the keys that each host has, and the tutorial's token.
func (b *encryptBed) readHostKeys(t *testing.T) []secret {
	t.Helper()
	var id identity.Identity
	errID := json.Unmarshal([]byte(b.sh(t, b.a, "cat /var/lib/vcn/identity.json")), &id)
	seal, errSeal := hex.DecodeString(b.sh(t, b.a, "cat /var/lib/vcn/seal.key"))
	if err := errors.Join(errID, errSeal); err != nil {
		t.Fatal(err)
	}
	return []secret{key(t, "the host's key", id.Key), key(t, "the gossip key", id.GossipKey), key(t, "the seal key", seal),
		key(t, "the operator's token", []byte(b.sh(t, b.a, "cat "+b.tokenFile)))}
}

// readNodeKeys returns the frontend's key for ssh, and the key by which libvirt gives secrets to its QEMU. A site of one host
// has no plain CHAP secrets. They would be in the same file as the first key.
func (b *encryptBed) readNodeKeys(t *testing.T) []secret {
	t.Helper()
	var assignment struct {
		Clusters map[string]struct{ Secrets map[string][]byte }
	}
	errAssignment := json.Unmarshal([]byte(b.sh(t, b.a, "cat /var/lib/vcn/assignment.json")), &assignment)
	wrap, errWrap := base64.StdEncoding.DecodeString(b.sh(t, b.a, "base64 /var/lib/libvirt/qemu/domain-*/master-key.aes"))
	if err := errors.Join(errAssignment, errWrap); err != nil || len(assignment.Clusters) != 1 {
		t.Fatalf("read the keys of %d clusters: %v", len(assignment.Clusters), err)
	}
	keys := []secret{key(t, "libvirt's key for QEMU", wrap)}
	for _, c := range assignment.Clusters {
		keys = append(keys, key(t, "the frontend's key", c.Secrets["base/hostkey/frontend"]))
	}
	return keys
}

func (b *encryptBed) wantFound(t *testing.T, where string, found []string, secrets []secret) {
	t.Helper()
	for _, s := range secrets {
		if !slices.Contains(found, s.name) {
			t.Errorf("the search misses %s in %s", s.name, where)
		}
	}
	b.say("found in %s: %s", where, strings.Join(found, ", "))
}

// wantNoneFound wants the raw disks to show neither these secrets nor what opens the volume. They must show a file that
// is written to the system disk now, or the search has looked elsewhere.
func (b *encryptBed) wantNoneFound(t *testing.T, secrets []secret) {
	t.Helper()
	control := key(t, "a plain file", []byte(b.sh(t, b.a, "tee /root/plain </proc/sys/kernel/random/uuid")))
	secrets = slices.Concat(secrets, []secret{control, key(t, "the recovery passphrase", []byte(b.passphrase)), key(t, "the volume's key", b.readVolumeKey(t))})
	if found := b.searchRawDisks(t, secrets); !slices.Equal(found, []string{control.name}) {
		t.Errorf("the raw disks show %q, want only %s", found, control.name)
	} else {
		b.say("the raw disks show only %s", control.name)
	}
}

// searchRawDisks returns the names of the secrets that are in any block that the host has written.
func (b *encryptBed) searchRawDisks(t *testing.T, secrets []secret) (found []string) {
	t.Helper()
	b.sh(t, b.a, "journalctl --sync; sync")
	root, err := b.machine.RootChangesFile()
	if err != nil {
		t.Fatal(err)
	}
	files := []string{root}
	for i := range b.machine.Disks() {
		files = append(files, b.machine.SpareFile(i))
	}
	for _, file := range files {
		found = append(found, search(t, file, secrets, func([]byte, int64) {})...)
	}
	slices.Sort(found)
	return slices.Compact(found)
}

// searchOpenedVolume is the same search in the encrypted disk, with its key. It decrypts here, because the emulated host would
// need many minutes to read its whole volume.
func (b *encryptBed) searchOpenedVolume(t *testing.T, secrets []secret) []string {
	t.Helper()
	var header struct {
		Segments map[string]struct {
			Offset     int64 `json:"offset,string"`
			SectorSize int   `json:"sector_size"`
		}
	}
	errHeader := json.Unmarshal([]byte(b.sh(t, b.a, "sync; cryptsetup luksDump --dump-json-metadata "+vaultDevice)), &header)
	cipher, errKey := xts.NewCipher(aes.NewCipher, b.readVolumeKey(t))
	if err := errors.Join(errHeader, errKey); err != nil {
		t.Fatal(err)
	}
	data := header.Segments["0"]
	return search(t, b.machine.SpareFile(vaultSpare), secrets, func(chunk []byte, offset int64) {
		for sector := range slices.Chunk(chunk, data.SectorSize) {
			if offset >= data.Offset {
				cipher.Decrypt(sector, sector, uint64(offset-data.Offset)/uint64(data.SectorSize))
			}
			offset += int64(len(sector))
		}
	})
}

// readVolumeKey gets the key of the volume from its header, by the recovery passphrase.
func (b *encryptBed) readVolumeKey(t *testing.T) []byte {
	t.Helper()
	var out strings.Builder
	err := b.a.run(bounded(t, askMax), strings.NewReader(b.passphrase), &out, "cryptsetup luksDump --batch-mode --dump-volume-key --key-file - "+vaultDevice)
	_, digits, _ := strings.Cut(out.String(), "MK dump:")
	value, errDigits := hex.DecodeString(strings.Join(strings.Fields(digits), ""))
	if err = errors.Join(err, errDigits); err != nil {
		t.Fatalf("read the volume's key: %v: %s", err, &out)
	}
	return value
}

// search returns the names of the secrets in a sparse file. decode may change each chunk first.
func search(t *testing.T, file string, secrets []secret, decode func(chunk []byte, offset int64)) (found []string) {
	t.Helper()
	f, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	buffer := make([]byte, searchChunk+searchOverlap)
	for offset := int64(0); ; offset += searchChunk {
		if offset, err = f.Seek(offset, unix.SEEK_DATA); errors.Is(err, unix.ENXIO) {
			return found
		}
		n, errRead := f.ReadAt(buffer, offset)
		if err != nil || errRead != nil && errRead != io.EOF {
			t.Fatalf("read %s: %v", file, errors.Join(err, errRead))
		}
		chunk := buffer[:n]
		decode(chunk, offset)
		for _, s := range secrets {
			if !slices.Contains(found, s.name) && slices.ContainsFunc(s.forms, func(form []byte) bool { return bytes.Contains(chunk, form) }) {
				found = append(found, s.name)
			}
		}
	}
}
