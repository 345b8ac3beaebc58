package warning

import (
	"time"

	"vcn/api"
)

// UserData is a likely mistake in the user data of an imported image.
func UserData(message string) api.Warning { return newf("user_data", "%s", message) }

// StoreMaintenance says that a cluster's disks are on a host whose maintenance lies in its slot.
func StoreMaintenance(host, span string) api.Warning {
	return newf("store_maintenance", "its disks are on host %s, which is under maintenance %s: unless they can move by then, the cluster stands still while that host is off",
		host, api.Stored(span))
}

// SmallSizes names the nodes that are too small for the workers' cores. It is empty if there are none.
func SmallSizes(s api.Spec) api.Warning { return newf("small_sizes", "%s", s.SizeWarning()) }

// Accounts says which accounts have other names than were asked for.
func Accounts(message string) api.Warning { return newf("accounts", "%s", message) }

// Shutdown names the shutdowns of the site that interrupt a slot.
func Shutdown(message string) api.Warning { return newf("shutdown", "%s", api.Stored(message)) }

// NoConda says that the roll conda is of little use on this site.
func NoConda() api.Warning {
	return newf("no_conda", "this site offers no conda, so the roll conda brings no micromamba and no channel, and only environments on kept homes work: "+
		"ask an operator to set %s", api.Verbatim("nodes.conda"))
}

// DataLost says for which lost disks a cluster cannot start.
func DataLost(losses api.Text) api.Warning {
	return newf("data_lost", "it does not start yet, because %s", losses)
}

// UpdatesComing says how the site will update the nodes of a cluster that is resumed.
func UpdatesComing(within, notice time.Duration) api.Warning {
	return newf("updates_coming", "this site gives nodes their updates within %s. Once the cluster runs, workers that lack some get new disks between jobs, "+
		"and a restart of the frontend is announced at least %s ahead", within, notice)
}

// UpdatesMissing names nodes that lack updates, and that vcn will not renew.
func UpdatesMissing(cluster, nodes string) api.Warning {
	return newf("updates_missing", "updates are missing on %s, and vcn renews no node in this slot. To do it once the cluster runs: %s",
		nodes, api.Verbatim("vcnctl node reinstall %s NODE", cluster))
}
