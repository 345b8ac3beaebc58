package api

import "sync"

// systemUsers are accounts that images may hold; a user of the cluster must
// not become one of them.
var systemUsers = []string{
	"root", "daemon", "bin", "sys", "sync", "games", "man", "lp", "mail", "news", "uucp", "proxy",
	"www-data", "backup", "list", "irc", "gnats", "nobody", "messagebus", "sshd", "dnsmasq", "statd",
	"munge", "slurm", "ganglia", "tftp", "ntp", "chrony", "polkitd", "tcpdump", "tss", "libvirt-qemu",
	"adm", "tty", "disk", "kmem", "dialout", "fax", "voice", "cdrom", "floppy", "tape", "sudo", "audio",
	"dip", "operator", "src", "shadow", "utmp", "video", "sasl", "plugdev", "staff", "users", "nogroup",
	"input", "sgx", "kvm", "render", "crontab", "ssl-cert", "admin", "wheel",
}

// systemUserSet has the names of systemUsers. A change of a large course looks up 100 000 names.
var systemUserSet = sync.OnceValue(func() map[string]bool {
	set := make(map[string]bool, len(systemUsers))
	for _, name := range systemUsers {
		set[name] = true
	}
	return set
})

func isSystemUser(name string) bool { return systemUserSet()[name] }
