package volume

import (
	"slices"
	"strings"
	"testing"

	"vcn/hostops"
)

// thinDump is what thin_dump writes of a device with 100 blocks of 64 KiB.
const thinDump = `<superblock uuid="" time="1" transaction="2" version="2" data_block_size="128" nr_data_blocks="0">
  <device dev_id="7" mapped_blocks="6" transaction="1" creation_time="1" snap_time="1">
    <single_mapping origin_block="0" data_block="9" time="0"/>
    <range_mapping origin_begin="62" data_begin="0" length="3" time="0"/>
    <single_mapping origin_block="65" data_block="30" time="1"/>
    <single_mapping origin_block="99" data_block="5" time="0"/>
  </device>
</superblock>
`

func dumpedDevice(t *testing.T) thinDevice {
	d, err := parseThinDevice("0 12800 thin 253:2 7\n", "0 12800 thin 768 12799\n", chunkBytes, 100*chunkBytes)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func dumpedPieces(t *testing.T, d thinDevice, edits ...string) []hostops.Piece {
	t.Helper()
	layout, err := parseMappings(strings.NewReader(strings.NewReplacer(edits...).Replace(thinDump)), d)
	if err != nil {
		t.Fatal(err)
	}
	return layout.Pieces()
}

func TestTheMappingsOfAThinVolumeGiveItsPieces(t *testing.T) {
	d := dumpedDevice(t)
	// Block 65 is younger than the last snapshot.
	if got, want := dumpedPieces(t, d), []hostops.Piece{{Bytes: 100 * chunkBytes}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	snapshot := []string{`snap_time="1"`, `snap_time="2"`}
	before := dumpedPieces(t, d, snapshot...)
	if later := dumpedPieces(t, d, `snap_time="1"`, `snap_time="9"`); before[0].Version == 0 || !slices.Equal(before, later) {
		t.Errorf("a snapshot has %v, and a later one without changes %v", before, later)
	}
	rebooted := d
	rebooted.clock++
	for change, after := range map[string][]hostops.Piece{
		"another block":  dumpedPieces(t, d, append(snapshot, `data_block="9"`, `data_block="10"`)...),
		"a reused block": dumpedPieces(t, d, append(snapshot, `data_block="9" time="0"`, `data_block="9" time="1"`)...),
		"a reboot":       dumpedPieces(t, rebooted, snapshot...),
	} {
		if slices.Equal(before, after) {
			t.Errorf("%s leaves the version as it is", change)
		}
	}
}

func TestADoubtfulDumpNamesNoHoles(t *testing.T) {
	for name, edit := range map[string][2]string{
		"no output":            {thinDump, ""},
		"it breaks off":        {"</superblock>", ""},
		"a mapping is missing": {`<single_mapping origin_block="65" data_block="30" time="1"/>`, ""},
		"another last block":   {`origin_block="99"`, `origin_block="98"`},
		"a block twice":        {`origin_block="65"`, `origin_block="64"`},
		"beyond the end":       {`length="3"`, `length="300"`},
		"another device":       {`dev_id="7"`, `dev_id="8"`},
		"other blocks":         {`data_block_size="128"`, `data_block_size="512"`},
		"a shared subtree":     {"</device>", `<ref name="12"/></device>`},
		"a renamed attribute":  {`origin_block="0"`, `block="0"`},
	} {
		if _, err := parseMappings(strings.NewReader(strings.Replace(thinDump, edit[0], edit[1], 1)), dumpedDevice(t)); err == nil {
			t.Errorf("%s: it is believed", name)
		}
	}
}

func TestOnlyAPlainThinDeviceHasHoles(t *testing.T) {
	for name, lines := range map[string][2]string{
		"an external origin": {"0 12800 thin 253:2 7 253:9", "0 12800 thin 768 12799"},
		"another size":       {"0 6400 thin 253:2 7", "0 6400 thin 768 6399"},
		"two targets":        {"0 12800 thin 253:2 7\n12800 8 linear 8:0 0", "0 12800 thin 768 12799"},
		"a failed pool":      {"0 12800 thin 253:2 7", "0 12800 thin Fail"},
	} {
		if _, err := parseThinDevice(lines[0], lines[1], chunkBytes, 100*chunkBytes); err == nil {
			t.Errorf("%s: it is taken", name)
		}
	}
}
