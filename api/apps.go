package api

import "time"

// HeaderAccount tells a web application of a cluster the account of its visitor.
const HeaderAccount = "X-Vcn-Account"

// App is a web application that a roll serves.
type App struct {
	Name        string `json:"name"`
	Title       string `json:"title" doc:"the text of its button, such as Open notebook"`
	Description string `json:"description,omitempty"`
	Admins      bool   `json:"admins,omitempty" doc:"only accounts that may use sudo can open it"`
	Job         bool   `json:"job,omitempty" doc:"each account starts it as a job, before it can be opened"`
}

// RollApp is a web application with what its roll says of its server.
type RollApp struct {
	App
	Port   int    `json:"port,omitempty" doc:"on localhost of the frontend"`
	Socket string `json:"socket,omitempty" doc:"path of a unix socket, in place of a port"`
	Path   string `json:"path" doc:"of its first page"`
	Login  string `json:"login,omitempty" doc:"command that runs as the account and prints a first address, which logs the account in"`
	Start  string `json:"start,omitempty" doc:"command that serves one account in a job, in place of a port"`
}

// AppAddress opens a web application in a browser, without a login.
type AppAddress struct {
	URL     string    `json:"url" doc:"it is a secret"`
	Expires time.Time `json:"expires" doc:"a browser has to open it before then"`
}
