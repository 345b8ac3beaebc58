// Package owners makes the files of a data volume belong to their accounts.
//
// An account has one uid in its project, so there is usually nothing to do. A volume needs a conversion if it is older than
// that rule, comes from another project, or was last mounted with other numbers or by the roll home before version 1.4.
//
// The volume has a list, .vcn/owners, with a line for each account that it has seen:
//
//	NAME PARKED NOW [moving]
//
// NOW owns the account's files. PARKED is a number that no cluster gives and no other line has. Each change goes through
// it, so two accounts may swap numbers, and the next run finishes a change that was interrupted:
//
//	mark as moving ──▶ NOW to PARKED ──▶ write the new NOW ──▶ PARKED to NOW ──▶ remove the mark
//
// The files of an absent account stay parked if another account needs its number, and its own is not known.
// The released versions of the roll read and write the same list, so its format cannot change.
//
// A new volume also belongs to the project's group, whose gid no conversion changes. See Share and Unshare.
package owners
