package guestapi

// The kinds of additions, in the order in which they are listed.
const (
	AdditionPackage = "package"
	AdditionHeld    = "held"
	AdditionRemoved = "removed"
	AdditionAccount = "account"
	AdditionCrontab = "crontab"
	AdditionEdited  = "edited"
	AdditionAdded   = "added"
	AdditionDeleted = "deleted"
)

// AdditionsMax bounds InventoryReport.Additions.
const AdditionsMax = 60

// Addition is a change of the owner's that a new disk would not have.
type Addition struct {
	Kind    string `json:"kind"`
	Name    string `json:"name"` // a path that ends in a slash stands for files below it
	Version string `json:"version,omitempty"`
}

// InventoryReport is what "inventory report" prints, as JSON.
type InventoryReport struct {
	// Versions has, by name, the packages of the image that have another version now. That of a removed one is empty.
	Versions  map[string]string `json:"versions,omitempty"`
	Additions []Addition        `json:"additions,omitempty"`
	More      int               `json:"more,omitempty"` // additions that are left out
}
