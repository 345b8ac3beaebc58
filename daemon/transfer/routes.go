package transfer

import "net/http"

// Register adds the routes to the handler of the listener between hosts.
func (s Server) Register(mux *http.ServeMux) {
	s.sends = make(chan struct{}, sendsMax)
	mux.HandleFunc("GET "+pathImage+"{digest}", s.serveImage)
	mux.HandleFunc("POST "+pathMemory+"{ticket}", s.serveMemory)
	for _, method := range []string{"GET ", "POST "} {
		mux.HandleFunc(method+pathDisk+"{keeper}/{volume}/{try}", s.serveDisk)
		mux.HandleFunc(method+pathBackups, s.guardRepository(s.serveBackups))
	}
	mux.HandleFunc("POST "+pathPrune, s.guardRepository(s.servePrune))
	mux.HandleFunc("GET "+pathStateBackups, s.guardRepository(s.serveListStates))
	mux.HandleFunc("POST "+pathStateBackups, s.guardRepository(s.serveSaveState))
}
