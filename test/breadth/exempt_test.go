package breadth

import (
	"slices"
	"strings"
)

// exempt has the routes, commands and pages that are not timed, by the reason. A name that ends in * stands for all
// that begin like it. Routes go by the ids of their operations.
//
// The forms of the web UI need no entry. A form only calls routes of the API, each of which is timed or listed here, and
// then leads to a page that is timed. The everyday forms that call several routes, such as those that reserve, change and
// release, also have steps in changes.
var exempt = map[string][]string{
	"a frontend does the work, and the site's size does not matter to it": {
		"openApp", "deleteFile", "listFiles", "makeFolder", "downloadFolder", "collectWork", "downloadFile", "uploadFile", "copyFile", "makeMaterial",
		"renameFile", "sendFile", "getFileSpace", "describeUploads", "createUpload", "discardUpload", "getUpload", "appendUpload",
		"listJobs", "startApp", "cancelJob", "getJobOutput", "endPrograms", "openShell", "relaySsh", "listAccountUsage",
		"vcnctl cp", "vcnctl files *", "vcnctl job *", "vcnctl open", "vcnctl relay", "vcnctl ssh", "vcnctl user kill", "vcnctl user top",
		"GET /p/{code}/apps/*", "GET /p/{code}/files*", "GET /p/{code}/jobs*", "GET /p/{code}/material", "GET /p/{code}/terminal*",
		"GET /w/{workspace}/apps/*", "GET /w/{workspace}/files*", "GET /w/{workspace}/jobs*", "GET /w/{workspace}/material", "GET /w/{workspace}/terminal*",
	},
	"it books as reserve does, and a frontend does the rest": {"vcnctl run"},
	"another host does the work": {
		"nodeConsole", "nodeTerminal", "getHostPprof", "restartHost", "checkHosts", "stopHostCheck",
		"vcnctl node console", "vcnctl host pprof", "vcnctl host check", "vcnctl upgrade", "GET /clusters/{id}/nodes/{node}/console",
	},
	"it runs until the cluster or the user ends it": {"vcnctl watch"},
	"it reads an image's file or the mirror's lists": {
		"importImage", "removeImage", "searchPackages", "listClusterPackages", "getClusterSBOM",
		"vcnctl image import", "vcnctl image remove", "vcnctl image packages", "vcnctl package search", "GET /clusters/{id}/sbom",
	},
	"it concerns one machine that is not a host yet": {
		"getJoinInfo", "join", "orderInstall", "cancelInstall", "eraseForInstall", "vcnctl host install",
	},
	"it needs real hosts to go on, and a site does it once in years": {"rotateCA", "retireCA", "vcnctl ca rotate", "vcnctl ca retire"},
	"it needs a disk that a host has and the state does not know":    {"adoptVolume", "discardVolume", "vcnctl volume adopt", "vcnctl volume discard"},
	"it needs a restart that the leader has announced":               {"movePatch"},
	"it is a step of a login, and needs a provider or a one-time code": {
		"beginLogin", "finishLogin", "pollDevice", "getDevice", "confirmDevice", "getInvitation", "acceptInvitation", "joinProject", "getCode", "setKey",
		"vcnctl login", "vcnctl logout", "vcnctl key set", "GET /invitation", "GET /login/callback", "GET /login/provider",
	},
	"it works only on the user's machine":              {"vcnctl context *", "vcnctl ca update", "vcnctl version"},
	"it shows what a form has left in a cookie":        {"GET /removal"},
	"it serves a file":                                 {"GET /logo", "GET /manual/", "GET /download/{file}"},
	"it shows the one record that a frontend has left": {"listEndedJobs", "GET /p/{code}/ended-jobs", "GET /w/{workspace}/ended-jobs"},
	"it has a benchmark of its own":                    {"vcnctl simulate"},
}

// rare has the beginnings of the rows that people need a few times a year, or a program once a day. They may take
// longer than everyday ones.
var rare = []string{
	"POST /v1/reboots", "GET /hosts/h1/drain", "GET /v1/hosts/h1/drain", "GET /report.zip", "GET /v1/doctor/report",
	"GET /audit.csv", "GET /v1/audit.csv", "vcnctl snapshot save", "getSnapshot",
	"GET /courses/{lecture}/people/sheet", "GET /courses/{lecture}/hand-over", "GET /volumes/results/hand-over",
	"GET /people/person1/remove", "vcnctl person remove", "removePerson", "vcnctl member remove", "vcnctl member leave",
}

// matches reports whether an entry of exempt stands for a name.
func matches(entry, name string) bool {
	prefix, isPrefix := strings.CutSuffix(entry, "*")
	return entry == name || isPrefix && strings.HasPrefix(name, prefix)
}

func isExempt(name string) bool {
	for _, entries := range exempt {
		if slices.ContainsFunc(entries, func(entry string) bool { return matches(entry, name) }) {
			return true
		}
	}
	return false
}
