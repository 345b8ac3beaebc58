// Package site has the operator's commands: status, doctor, hosts, upgrades, snapshots, policy, pools and the CA.
package site
