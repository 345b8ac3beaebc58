// Package event defines each event that vcn records: its kind, its typed arguments and its sentences.
//
//	fsm ──Encode──▶ Data in the state ──Text──▶ api.Text ──wording.Reader──▶ command line, web UI, mail
//
// The state stores an event's arguments and no words, so a sentence can be changed at any time. The names of the types
// and of their fields, and the values of their constants, are stored. Once they are released, they must never be renamed
// or removed. testdata/events.golden shows them, with each sentence as its readers see it.
//
// A message has whole sentences. The first one says what has happened, and begins the subject of a mail. The last one says
// what the reader can do. Commands are in an api.Hint, because the web UI shows none. What people have typed is a
// string, and stays as it is. A status line of the state, or a host's report, is an api.Stored.
package event
