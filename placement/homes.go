package placement

// drawToHomes moves the volumes of frontends to the request's HomeStore, if that has room left. It runs when all is
// laid, so it cannot keep a request from fitting.
func (a *attempt) drawToHomes() {
	store, known := a.inv.index[a.r.HomeStore]
	if !known || !a.complete() || !a.mayCarry(store, storage) {
		return
	}
	for i := range a.r.Nodes {
		n := &a.r.Nodes[i]
		if !n.Frontend || n.Local || n.Storage != "" || a.storage[i] == store {
			continue
		}
		if t := a.r.task(storage, []int{i}); a.suits(&t, store) && a.fits(&t, store) {
			a.take(&t, store)
			a.put(storage, i, store)
		}
	}
}
