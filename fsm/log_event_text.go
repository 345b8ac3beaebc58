package fsm

import "strconv"

// reworded chooses the text of an event. Events are part of the state, so entries of earlier formats keep the former one.
func (t *tx) reworded(former, present string) string {
	if t.has(plainEventTexts) {
		return present
	}
	return former
}

// countText is a number of things in an event, such as "1 node" or "2 nodes".
func (t *tx) countText(n int, thing string) string {
	plural := thing + "s"
	if n == 1 {
		return "1 " + t.reworded(plural, thing)
	}
	return strconv.Itoa(n) + " " + plural
}
