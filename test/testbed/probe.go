package testbed

import "strings"

// ConnectToAll returns a command for a node that prints each of these addresses that takes a TCP connection.
func ConnectToAll(addresses ...string) string {
	const program = `%s = map { $_, IO::Socket::INET->new(PeerAddr => $_, Blocking => 0) } @ARGV; sleep 5; print for grep { $s{$_}->connected } @ARGV`
	return "perl -MIO::Socket::INET -le '" + program + "' " + strings.Join(addresses, " ")
}
