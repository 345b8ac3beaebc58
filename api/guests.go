package api

// Guest is a node that a host carries. GET PathHosts/{id or name}/guests answers List[Guest].
type Guest struct {
	NodeUsage

	Reservation string `json:"reservation" doc:"id"`
	Cluster     string `json:"cluster" doc:"name of the reservation"`
	Project     string `json:"project"`
	Stopped     bool   `json:"stopped,omitempty" doc:"as in the reservation"`
	CPUs        int    `json:"cpus"`
	MemoryBytes int64  `json:"memoryBytes"`
	DiskBytes   int64  `json:"diskBytes"`
}
