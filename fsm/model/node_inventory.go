package model

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json/v2"
	"maps"
	"slices"
	"time"

	"vcn/api"
	"vcn/internal/plaintext"
)

// Bounds of an Inventory.
const (
	InventoryVersionsMax  = 300
	InventoryAdditionsMax = 60
	additionNameMax       = 160
	additionsMoreMax      = 1 << 20
	// InventoryBytesMax bounds InventoryReport.Body. Printable text within the other bounds fits.
	InventoryBytesMax = 160 << 10
)

// Inventory is how a node says that it differs from its image.
type Inventory struct {
	// Versions has, by name, the packages of the image that have another version now. That of a removed one is empty.
	Versions  map[string]string `json:",omitempty"`
	Additions []api.Addition    `json:",omitempty"`
	More      int               `json:",omitempty"` // additions that are left out
	// Failure says why the node could not answer.
	Failure string `json:",omitempty"`
}

// Bounded returns an inventory within the bounds. What cannot be listed of the additions is counted.
func (i Inventory) Bounded() Inventory {
	out := Inventory{More: min(max(i.More, 0), additionsMoreMax), Failure: plaintext.Clip(i.Failure, MessageBytesMax, "")}
	for _, name := range slices.Sorted(maps.Keys(i.Versions)) {
		version := i.Versions[name]
		if len(out.Versions) == InventoryVersionsMax || max(len(name), len(version)) > PackageTextMax {
			continue
		}
		if out.Versions == nil {
			out.Versions = map[string]string{}
		}
		out.Versions[name] = version
	}
	for _, a := range i.Additions {
		if len(out.Additions) == InventoryAdditionsMax || !slices.Contains(api.AdditionKinds(), a.Kind) {
			out.More++
			continue
		}
		a.Name, a.Version = plaintext.Clip(a.Name, additionNameMax, "…"), plaintext.Clip(a.Version, PackageTextMax, "")
		out.Additions = append(out.Additions, a)
	}
	return out
}

// Report returns the inventory as a host reports it. asked is InventoryWork.Asked from before the node was asked.
func (i Inventory) Report(asked uint64) InventoryReport {
	body, err := json.Marshal(i.Bounded(), json.Deterministic(true))
	if err != nil {
		return Inventory{Failure: "its answer is no valid text"}.Report(asked)
	}
	sum := sha256.Sum256(body)
	return InventoryReport{Asked: asked, Digest: hex.EncodeToString(sum[:12]), Body: string(body)}
}

// InventoryReport is a node's answer in the report of its host.
type InventoryReport struct {
	Asked        uint64 `json:",omitempty"`
	Digest, Body string
}

// Inventory decodes the answer. One that cannot be read is a failure.
func (r InventoryReport) Inventory() Inventory {
	var i Inventory
	if err := json.Unmarshal([]byte(r.Body), &i); err != nil {
		return Inventory{Failure: "its answer is not understood"}
	}
	return i.Bounded()
}

// InventoryWork tells a host what the state has of a node's inventory. Each report names all objects of its host,
// so a host sends an answer only until the state has it.
type InventoryWork struct {
	Digest string `json:",omitempty"`
	// Asked is the Raft index at which a fresh answer was asked for, until that has come.
	Asked uint64 `json:",omitempty"`
}

// Lacks reports whether an answer is news to the state.
func (w InventoryWork) Lacks(r InventoryReport) bool {
	if r.Digest == "" {
		return false
	}
	return r.Digest != w.Digest || w.AnsweredBy(r)
}

// AnsweredBy reports whether an answer is the fresh one that the state waits for.
func (w InventoryWork) AnsweredBy(r InventoryReport) bool { return w.Asked != 0 && r.Asked == w.Asked }

// DiskInventory is the last answer of the node that has a disk.
type DiskInventory struct {
	Disk      string // volume ID
	Work      InventoryWork
	Answered  time.Time `json:",omitzero"`
	Inventory Inventory `json:",omitzero"`
}
