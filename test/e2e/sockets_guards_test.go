//go:build rooted && scenarios

package e2e

import "regexp"

// socketGuard says what keeps a second account from other people's data and rights behind some sockets.
type socketGuard struct {
	sockets string // a regular expression for "PROGRAM KIND ADDRESS"
	guard   string
	closed  bool  // a second account cannot even connect
	proof   proof // optional, for a socket that is not closed
}

// proof is a script of a second account, and a part of its output. ADDRESS stands for that of the socket.
type proof struct{ script, says string }

func (g socketGuard) covers(s socket) bool {
	return regexp.MustCompile("^(?:" + g.sockets + ")$").MatchString(s.String())
}

// httpStatus asks for a page without any credentials.
func httpStatus(path, status string) proof {
	return proof{`curl -s -o /dev/null -w 'status %{http_code}' http://ADDRESS` + path, "status " + status}
}

// socketGuards has each socket that may listen in a cluster of the catalogue. The first entry that covers a socket counts.
// bob tries Slurm, because he is no admin of the cluster.
var socketGuards = []socketGuard{
	// Logins, homes, names and time
	{sockets: `(sshd|systemd) tcp \S+:22`, guard: "the account's keys",
		proof: proof{"ssh -o BatchMode=yes bob@$(hostname) true", "Permission denied"}},
	{sockets: `kernel tcp \S+:2049`, guard: "NFS believes only ports below 1024, which no account can bind",
		// NFS adds a pseudo root that takes any port. It has only the names that lead to the exports.
		proof: proof{"cat /proc/sys/net/ipv4/ip_unprivileged_port_start; grep -vw v4root /proc/fs/nfs/exports | grep -c insecure", "1024\n0\n"}},
	{sockets: `dnsmasq (tcp|udp) \S+:53`, guard: "open by design: it tells names"},
	{sockets: `dnsmasq udp \S+:\d{4,5}`, guard: "it takes only the answer to a query"},
	{sockets: `chronyd udp \S+:(123|323)`, guard: "open by design: it tells the time, and takes no orders there"},
	{sockets: `chronyd u_dgr /run/chrony/chronyd.sock`, guard: "the mode of its directory", closed: true},

	// systemd
	{sockets: `systemd u_str /run/systemd/private`, guard: "its mode", closed: true},
	{sockets: `(systemd|systemd-udevd) u_(seq|str) /run/udev/\S+`, guard: "its mode", closed: true},
	{sockets: `systemd-journal u_str /run/systemd/journal/io.systemd.journal`, guard: "its mode", closed: true},
	{sockets: `systemd-journal u_(dgr|str) /run/systemd/journal/(dev-log|socket|stdout)`, guard: "it only takes messages, and records their sender"},
	{sockets: `systemd u_dgr /run/systemd/notify`, guard: "it believes only a unit's own processes"},
	{sockets: `systemd u_str /run/systemd/(userdb/io.systemd.DynamicUser|io.systemd.(ManagedOOM|Hostname))`, guard: "the caller's credentials; it tells what is public"},
	{sockets: `(systemd|dbus-daemon) u_str /run/dbus/system_bus_socket`, guard: "the caller's credentials",
		proof: proof{"systemctl --no-ask-password start ssh.service", "Access denied"}},

	// Slurm
	{sockets: `munged u_str /run/munge/munge.socket.2`, guard: "it signs only the caller's own identity",
		proof: proof{"munge --no-input | unmunge | grep ^UID", "alice"}},
	{sockets: `slurmctld tcp \S+:6817`, guard: "MUNGE; all accounts see all jobs, by design",
		proof: proof{"sudo -u bob scontrol setdebug info", "Permission denied"}},
	{sockets: `slurmdbd tcp \S+:6819`, guard: "MUNGE; all accounts see all jobs, by design",
		proof: proof{"sudo -u bob sacctmgr --immediate add account tried", "Only admins"}},
	{sockets: `slurmd tcp \S+:6818`, guard: "MUNGE"},
	{sockets: `slurmstepd u_str /var/spool/slurmd/\S+`, guard: "the caller's credentials"},
	{sockets: `mariadbd u_str /run/vcn-slurm-db/socket`, guard: "the mode of its directory", closed: true},

	// Notebooks
	{sockets: `jupyterhub u_str /run/jupyterhub.sock`, guard: "it gives a link only for the caller's own account"},
	{sockets: `node tcp 127.0.0.1:8000`, guard: "the hub's login", proof: httpStatus("/user/bob/api/kernels", "403")},
	{sockets: `node tcp 127.0.0.1:8001`, guard: "a token that only the hub has", proof: httpStatus("/api/routes", "403")},
	{sockets: `jupyterhub tcp 127.0.0.1:8081`, guard: "the hub's login", proof: httpStatus("/hub/api/users", "403")},
	{sockets: `jupyterhub-sing tcp 127.0.0.1:\d+`, guard: "the rules for localhost, and the hub's login", closed: true},
	{sockets: `jupyter-lab u_str /tmp/vcn-app-\d+/socket`, guard: "the mode of its directory", closed: true},
	{sockets: `sshd(-session)? u_str /home/\w+/.vcn-apps/[\w-]+.sock`, guard: "the mode of its directory", closed: true},
	{sockets: `python[\d.]* u_str /tmp/jupyter-\w+/kernel-\d`, guard: "the mode of its directory", closed: true},
	// These are other kernels, debuggers, and the ports for the output of a kernel's child processes.
	{sockets: `python[\d.]* tcp 127.0.0.1:\d+`, guard: "the rules for localhost", closed: true},
}
