package api

// App is a web application that a roll serves on the frontend.
type App struct {
	Name        string `json:"name"`
	Title       string `json:"title" doc:"the text of its button, such as Open notebook"`
	Description string `json:"description,omitempty"`
	Admins      bool   `json:"admins,omitempty" doc:"only accounts that may use sudo can open it"`
}
