package transfer

import "vcn/internal/hostroute"

// Register adds the routes to the handler of the listener between hosts.
func (s Server) Register(mux *hostroute.Mux) {
	s.sends = make(chan struct{}, sendsMax)
	s.fetches = &fetches{running: map[fetcher]*fetch{}}
	mux.Handle("GET "+pathImage+"{digest}", hostroute.Bearer, s.serveImage)
	mux.Handle("POST "+pathMemory+"{ticket}", hostroute.Bearer, s.serveMemory)
	mux.Handle("GET "+pathMemory+"{ticket}/{number}", hostroute.Bearer, s.serveChannel)
	for _, method := range []string{"GET ", "POST "} {
		mux.Handle(method+pathDisk+"{keeper}/{volume}/{try}", hostroute.Assigned, s.serveDisk)
		// No other host needs the repository, because all forward the API's requests.
		mux.Handle(method+pathBackups, hostroute.Leader, s.needRepository(s.serveBackups))
	}
	mux.Handle("POST "+pathPrune, hostroute.Leader, s.needRepository(s.servePrune))
	mux.Handle("POST "+pathPruneFully, hostroute.Leader, s.needRepository(s.servePruneFully))
	mux.Handle("POST "+pathCheckBackups, hostroute.Leader, s.needRepository(s.serveCheckBackups))
	mux.Handle("GET "+pathStateBackups, hostroute.Leader, s.needRepository(s.serveListStates))
	mux.Handle("POST "+pathStateBackups, hostroute.Leader, s.needRepository(s.serveSaveState))
}
