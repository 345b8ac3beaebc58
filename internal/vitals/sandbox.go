package vitals

// Sandbox says what the sandbox of a host's image builds lacks. Each field is a reason, or empty.
type Sandbox struct {
	NoBubblewrap  string `json:"noBubblewrap,omitempty"`
	NoMemoryLimit string `json:"noMemoryLimit,omitempty"`
}
