package model

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
)

// Log entries and snapshots have the fields of Disk between those of the rows that embed it, and equal
// states must go on writing equal bytes. Each method below names the fields that come first. They hide
// the row's fields of the same names, and all others follow, so a new field needs no change here.

// MarshalJSONTo writes the fields in their stored order.
func (v Volume) MarshalJSONTo(enc *jsontext.Encoder) error {
	type row Volume
	return json.MarshalEncode(enc, &struct {
		ID, Reservation, Node, Host string
		SizeBytes                   int64
		row
	}{v.ID, v.Reservation, v.Node, v.Host, v.SizeBytes, row(v)})
}

// MarshalJSONTo writes the fields in their stored order.
func (v DataVolume) MarshalJSONTo(enc *jsontext.Encoder) error {
	type row DataVolume
	return json.MarshalEncode(enc, &struct {
		ID, Name, Project, Owner, Host string
		SizeBytes                      int64
		row
	}{v.ID, v.Name, v.Project, v.Owner, v.Host, v.SizeBytes, row(v)})
}
