//go:build rooted

package e2e

import (
	"strings"
	"testing"
	"text/template"

	"vcn/api"
	"vcn/rolls"
)

// forgedAccount starts an application that answers two requests with their heads, and tells it that alice is bob.
const forgedAccount = `sudo systemctl start vcn-app-guard
trap 'sudo sh -c ": >/etc/vcn/apps; nft delete table inet vcn-apps; systemctl stop vcn-app-guard"' EXIT
perl -MIO::Socket::INET -e '$l = IO::Socket::INET->new(Listen => 2, LocalPort => 8080); $/ = "\r\n\r\n";
	for (1, 2) { my $c = $l->accept; print $c "HTTP/1.0 200 OK$/", scalar <$c> }' >/dev/null 2>&1 &
until [ $(grep -c ':\(1F90\|03FF\) 0*:0000 0A' /proc/net/tcp) = 2 ]; do sleep 0.5; done
ask='exec 3<>/dev/tcp/frontend/8080; printf "GET / HTTP/1.0\r\nX-Vcn-Account: bob\r\n\r\n" >&3; grep -o "GET\|Account: [a-z]*" <&3'
bash -c "$ask"
`

// appGuard tries the guard of applications with a node's kernel and Perl. It writes the two files that a roll with
// an application would cause, because such a roll needs images of its own.
func (l *life) appGuard(t *testing.T) {
	var rules strings.Builder
	if err := template.Must(template.ParseFiles("../../rolls/builtin/users/apps.nft")).Execute(&rules, rolls.Data{Apps: []rolls.App{{Port: 8080}}}); err != nil {
		t.Fatal(err)
	}
	script := "sudo sh -c 'echo everybody 8080 >/etc/vcn/apps; nft -f -' <<'END'\n" + rules.String() + "END\n" + forgedAccount + l.ssh() + ` -n compute-0 "$ask"` + "\n"
	if got, want := l.run(t, convergeMax, "alpha", api.FrontendName, script), "GET\nAccount: alice\nGET\n"; got != want {
		t.Errorf("from the frontend and from a worker the application reads %q, want %q", got, want)
	}
}
