package cli

import (
	"net/http"

	"vcn/api"
)

// pools answers with the range of a request as the second one of public addresses.
func (f *fakeAPI) pools(w http.ResponseWriter, r *http.Request) {
	var req api.PoolRequest
	if r.Method == http.MethodPost && !fakeRead(w, r, &req) {
		return
	}
	if req.PublicPool == "all" {
		fakeInvalid(w, []api.FieldError{{Field: "publicPool", Value: "all", Want: "FIRST-LAST/BITS"}})
		return
	}
	public := api.Pool{Kind: "public", Name: "public addresses", Size: 90, Free: 80, Booked: 90, Ranges: []api.PoolRange{{Range: "192.0.2.10-192.0.2.99/24", Gateway: "192.0.2.1"}}}
	if req.PublicPool != "" {
		public.Ranges = append(public.Ranges, api.PoolRange{Range: req.PublicPool, Gateway: req.PublicGateway})
	}
	fakeAnswer(w, 200, api.List[api.Pool]{Items: []api.Pool{public}})
}
