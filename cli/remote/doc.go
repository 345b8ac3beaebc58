// Package remote has the commands that reach into a cluster: ssh, cp, files, ssh-config, inventory, open and the console.
package remote
