package advert

import (
	"maps"
	"strconv"
	"strings"
	"time"

	"vcn/cluster"
)

// Extra is the content of cluster.Advert.Extra. A key that is missing or cannot be read leaves its field zero.
type Extra struct {
	Reads       byte      // the newest format of the log that the host's program reads
	Started     time.Time // when vcnd started
	Newer       string    // the installed version, if vcnd runs another one
	NewerTarget string    // the same for the target process
	Blind       bool      // the host cannot see what it runs
	Installs    bool      // the host installs machines
	Seals       bool      // the host's state says that all hosts were upgraded, so all seal their Raft data
	ACME        string    // the same on hosts that share a certificate of the pages by ACME
	Warnings    []string  // problems that do not keep the host from serving, one line each
}

// firstReleaseReads is the log format of release 0.1, whose adverts do not name it.
const firstReleaseReads = 3

// Hosts of other releases read these keys.
const (
	keyReads       = "reads"
	keyStarted     = "started"
	keyNewer       = "newer"
	keyNewerTarget = "newerTarget"
	keyBlind       = "blind"
	keyInstalls    = "installs"
	keySeals       = "seals"
	keyACME        = "acme"
	keyWarnings    = "warnings"
)

// Encode returns e as it travels by gossip, without the keys of empty values.
func (e Extra) Encode() map[string]string {
	m := map[string]string{
		keyStarted: e.Started.UTC().Format(time.RFC3339Nano), keyReads: strconv.Itoa(int(e.Reads)),
		keyACME: e.ACME, keyNewer: e.Newer, keyNewerTarget: e.NewerTarget, keyWarnings: strings.Join(e.Warnings, "\n"),
	}
	if e.Blind {
		m[keyBlind] = "true"
	}
	if e.Installs {
		m[keyInstalls] = "true"
	}
	if e.Seals {
		m[keySeals] = "true"
	}
	maps.DeleteFunc(m, func(_, value string) bool { return value == "" })
	return m
}

// Read decodes the last advert of a host.
func Read(m cluster.Member) Extra {
	e := Extra{Newer: m.Extra[keyNewer], NewerTarget: m.Extra[keyNewerTarget], Blind: m.Extra[keyBlind] != "", Installs: m.Extra[keyInstalls] != ""}
	e.Seals, e.ACME = m.Extra[keySeals] != "", m.Extra[keyACME]
	if at, err := time.Parse(time.RFC3339Nano, m.Extra[keyStarted]); err == nil {
		e.Started = at
	}
	if n, err := strconv.ParseUint(m.Extra[keyReads], 10, 8); err == nil {
		e.Reads = byte(n)
	} else if m.Version != "" {
		e.Reads = firstReleaseReads
	}
	if text := m.Extra[keyWarnings]; text != "" {
		e.Warnings = strings.Split(text, "\n")
	}
	return e
}
