// Package lack says when people hear that a booking lacks resources. vcn usually moves the booking to other hosts
// before that time, so mails and the overview stay silent until then.
package lack
