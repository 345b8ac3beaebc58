package api

// App is a web application that a roll serves on the frontend.
type App struct {
	Name        string `json:"name"`
	Title       string `json:"title" doc:"the text of its button, such as Open notebook"`
	Description string `json:"description,omitempty"`
	Admins      bool   `json:"admins,omitempty" doc:"only accounts that may use sudo can open it"`
}

// RollApp is a web application with what its roll says of its server.
type RollApp struct {
	App
	Port   int    `json:"port,omitempty" doc:"on localhost of the frontend"`
	Socket string `json:"socket,omitempty" doc:"path of a unix socket, in place of a port"`
	Path   string `json:"path" doc:"of its first page"`
	Login  string `json:"login,omitempty" doc:"command that runs as the account and prints a first address, which logs the account in"`
}
