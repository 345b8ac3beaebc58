// Package people reads lists of people as schools and offices have them, and gives each person
// an account and its ssh keys.
//
//	.xlsx | CSV of any separator | lines of text | recipients of a mail     UTF-8, UTF-16, Windows-1252
//	      │ [Known.Read]: encoding, header, columns, lines that continue a person
//	      ▼
//	[]Person{name, login, mail, number, keys, line} and []SkippedRow{line, reason}
//	      │ [Known.Read]: beside the accounts, codes and homes that there are
//	      ▼
//	each person's account and [Place] ──▶ [Book]: the booking and its codes, or neither
//	                                  └──▶ with [Known.Links] no codes; [WriteLinks] makes the table to send
//
// A list is read as a whole or not at all: [Fault] has every line that cannot be understood. Each
// row ends as a person, as a key of the person above it, or in [List.Skipped]. What was read in a
// way that its author may not expect is in [List.Notes]. [List.Columns] says what each column
// was read as, and which cells are unused. A [Layout] corrects that.
//
// An account is made from its own row, or is the one that this person has already. Other rows
// cannot change it: if two people would get the same account, the list is refused. With
// [Known.Apart] each of them gets another one instead, whatever the order of the rows.
//
// Reading takes time in proportion to the list's size.
//
// Decisions: docs/design/access.md.
package people
