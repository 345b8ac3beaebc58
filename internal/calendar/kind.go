package calendar

// Kind is a sort of thing that a site names while vcn runs, such as "a100". It has no row in the table
// and no number. What a holder has of a kind is a holder of its own, its stock, and is counted in Units.
type Kind string

// StockOf returns the ID of a holder's stock of the kind. No ID of a host contains a slash.
func (k Kind) StockOf(holder string) string { return holder + "/" + string(k) }

// Info returns the words for the units of a stock of the kind.
func (k Kind) Info() Info {
	return Info{Name: string(k), One: string(k), Counts: string(k), Use: ByNode}
}

// Count is a number of things of one kind.
type Count struct {
	Kind Kind
	N    int64
}

// Amounts returns the count as amounts of a stock.
func (c Count) Amounts() Amounts { return Amounts{Units: c.N} }
