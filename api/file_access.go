package api

// PathMyFiles lists the data volumes on which the person who is logged in has files: GET List[OwnFiles].
const PathMyFiles = PathMe + "/files"

// FileAccess marks a reservation as access to files: the smallest frontend, with one account and a data volume.
type FileAccess struct {
	Asker        string `json:"asker" doc:"id of the person or token that has asked for it. Nobody else can enter it"`
	Volume       string `json:"volume" doc:"id of the data volume"`
	Directory    string `json:"directory,omitempty" doc:"where the asker's files are on the frontend"`
	Transferring bool   `json:"transferring,omitempty" doc:"data has moved through its network within the last two minutes"`
	CutShort     string `json:"cutShort,omitempty" doc:"why it will not be prolonged beyond its end, if a booking has moved that forward"`
}

// OwnFiles is a data volume on which a person has files.
type OwnFiles struct {
	Volume  Volume `json:"volume"`
	Account string `json:"account,omitempty" doc:"the person's account on it; none while the profile has no account name"`
	HomeOf  string `json:"homeOf,omitempty" doc:"name of the colleague whose home the volume is"`
	Access  string `json:"access,omitempty" doc:"id of the person's access to files, if that has the volume now"`
}

// OpenedFiles says where the caller's files on a data volume can be reached.
type OpenedFiles struct {
	Reservation Reservation `json:"reservation" doc:"access to files, or the cluster that has the volume. It may still be starting"`
	Account     string      `json:"account"`
	Directory   string      `json:"directory" doc:"on the frontend"`
	ReadOnly    bool        `json:"readOnly,omitempty" doc:"the directory cannot be changed, as that of a snapshot"`
}
