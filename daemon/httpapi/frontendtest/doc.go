// Package frontendtest gives tests the frontends of their reservations: ssh servers in the test's
// process, with the keys that the state has.
//
//	frontends := frontendtest.New(t, rig.FSM.View)
//	httpapi.Config{Frontend: frontends.Dial}
//
// They serve shells on real terminals, commands, SFTP and tunnels. All of it runs as the test's own
// user, in a temporary home for each account. Like sshd, they drop connections while ten have not
// logged in, and refuse the eleventh session of a connection.
//
// A Line is a connection that breaks.
package frontendtest
