package webui

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"

	"vcn/api"
)

func (s *Server) approvalRoutes(mux *http.ServeMux) {
	s.followed(mux, "approvals", "Requests for approval", approvalsData)
	mux.HandleFunc("POST /approvals/{id}", s.page(closeApproval))
}

// approvalsShown bounds the requests on the page. The pending ones come first.
const approvalsShown = 200

type approvalsBody struct {
	Pending, Closed []api.Approval
	More            int
}

func approvalsData(r *http.Request, v *visit) (any, error) {
	all, err := v.Approvals(r.Context())
	b := approvalsBody{More: max(len(all)-approvalsShown, 0)}
	for _, a := range all[:len(all)-b.More] {
		if a.State == api.ApprovalPending {
			b.Pending = append(b.Pending, a)
		} else {
			b.Closed = append(b.Closed, a)
		}
	}
	return b, err
}

// pendingApprovals counts the requests that wait. No page is lost because they cannot be listed.
func pendingApprovals(r *http.Request, v *visit) int {
	all, _ := v.Approvals(r.Context())
	return len(slices.DeleteFunc(all, func(a api.Approval) bool { return a.State != api.ApprovalPending }))
}

// closeApproval does what the button beside a pending request says.
func closeApproval(w http.ResponseWriter, r *http.Request, v *visit) (err error) {
	ctx, id, d := r.Context(), r.PathValue("id"), api.Decision{Reason: r.PostFormValue("reason")}
	switch do := r.PostFormValue("do"); do {
	case "approve":
		_, err = v.Approve(ctx, id, d)
	case "deny":
		_, err = v.Deny(ctx, id, d)
	case "withdraw":
		_, err = v.WithdrawApproval(ctx, id)
	default:
		err = api.Invalid("", []api.FieldError{{Field: "do", Value: do, Want: "approve, deny or withdraw"}})
	}
	if err == nil {
		http.Redirect(w, r, "/approvals", http.StatusSeeOther)
	}
	return err
}

// askApproval asks for what the form of a reservation says. If that fails, it shows the form again.
func (s *Server) askApproval(w http.ResponseWriter, r *http.Request, v *visit, f reserveForm, want wanted) error {
	err := sendForApproval(r.Context(), v, f, want)
	if err == nil {
		http.Redirect(w, r, "/approvals", http.StatusSeeOther)
		return nil
	}
	body := reserveBody{Form: f, Sent: true, Problem: f.failed(err), Answer: askReserve(r.Context(), v, f)}
	return s.showReserveForm(w, r, v, body, body.Problem.Status)
}

// sendForApproval makes the request, once for each form. The approval of a single cluster makes its volume for the homes.
// The dates of a series can only mount a volume that exists, so that one is made now.
func sendForApproval(ctx context.Context, v *visit, f reserveForm, want wanted) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), bookTimeMax)
	defer cancel()
	send := func(req api.ApprovalRequest) error {
		text, err := json.Marshal(req)
		if err == nil {
			_, err = v.AskApproval(ctx, req, formKey(f, text))
		}
		return err
	}
	if !want.Several() {
		return send(want.forApproval(f.text("reason")))
	}
	req := api.ApprovalRequest{Spec: want.Spec, Reason: f.text("reason")}
	if errs := req.Validate(); len(errs) > 0 {
		return api.Invalid("", errs)
	}
	return withNewVolume(ctx, v, f, want, func() error { return send(req) })
}
