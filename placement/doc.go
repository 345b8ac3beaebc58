// Package placement decides which host carries which node and which volume of a reservation, over
// time.
//
//	hosts + bookings ──New──────┐
//	SetHosts SetSteps Add Remove┴▶ Inventory ──Clone──▶ another, sharing the bookings
//	                                  │
//	     Plan      where does it fit in this slot            ──▶ Plan, or *NoFit{Reasons, Shortages}
//	     Earliest  when does it fit                          ──▶ first start, Plan
//	     Longest   until when does it fit from here          ──▶ last end, Plan
//	     Most      how much of it fits                       ──▶ largest n, Plan
//	     Extend    how far can bookings be prolonged         ──▶ instant, Blocks
//	     FreeOver  what do all hosts together have free      ──▶ FreeSteps
//	     Why       why is a node on its host                 ──▶ sentences
//
// A node keeps its host for the whole slot. So a host has room for it if the node fits beside the
// peak of the slot: the most that is booked of each resource at any instant (package calendar).
//
// A node may also need kinds that the site has named, such as two a100. Then it must fit into the host's
// stock of each kind, too (kinds.go).
//
// A long slot goes on across a short pause of all hosts (pause.go).
//
// The package is pure: it reads no clock, no random numbers and no files. Equal inventories and
// requests give equal answers.
//
// A request of one node, or of nodes of one shape for each class, is refused only if it does not
// fit. A request of mixed shapes may, rarely, be refused although a cleverer order of laying
// exists.
//
// How Earliest searches, with an example, and all decisions are in docs/design/placement.md.
package placement
