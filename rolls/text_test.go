package rolls

import (
	"testing"

	"golang.org/x/text/encoding/unicode"
)

func TestAStoredRollInUTF16WithoutAMarkKeepsItsDigest(t *testing.T) {
	want, err := Load(dir(slurmYAML, slurmFiles), "r")
	if err != nil {
		t.Fatal(err)
	}
	for _, order := range []unicode.Endianness{unicode.LittleEndian, unicode.BigEndian} {
		fsys := dir(slurmYAML, slurmFiles)
		for _, name := range []string{rollFile, "slurm.conf.tmpl"} {
			file := fsys["r/"+name]
			if file.Data, err = unicode.UTF16(order, unicode.IgnoreBOM).NewEncoder().Bytes(file.Data); err != nil {
				t.Fatal(err)
			}
		}
		archive, err := Pack(fsys, "r")
		if err != nil {
			t.Fatal(err)
		}
		if got, err := OpenArchive(archive); err != nil || got.Digest() != want.Digest() {
			t.Errorf("big-endian %v: got another digest, or the error %v", order == unicode.BigEndian, err)
		}
	}
}
