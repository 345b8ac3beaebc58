package api

// Values of Node.Config. They say whether a node has the latest change of its cluster: accounts,
// keys, open ports, the list of nodes, and the end of the slot.
const (
	ConfigCurrent  = "current"  // the node has the change
	ConfigUpdating = "updating" // the node runs, and gets the change now
	ConfigFailed   = "failed"   // the node could not take the change; its host tries again
	ConfigDeferred = "deferred" // the node cannot be reached, and gets the change when it is ready
)

// Advice says, for people, when the new account can be used. It is empty if that is now.
func (k KeyAnswer) Advice() string {
	switch k.Config {
	case ConfigCurrent:
		return ""
	case ConfigFailed:
		return "The frontend could not make the account, and tries again: " + k.ConfigMessage + ". Tell the owner of the cluster."
	case ConfigDeferred:
		return "The frontend gets the account when it is ready: " + k.ConfigMessage + "."
	}
	return "The frontend may not have the account yet. If the login is refused, try again in a minute."
}

// Behind reports whether a node is known to lack the latest change of its cluster.
func (n Node) Behind() bool { return n.Config != "" && n.Config != ConfigCurrent }
