package httpapi

import (
	"context"
	"maps"
	"net/http"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"vcn/api"
	"vcn/internal/caller"
)

type snapshotRoutes group[snapshotControl]

type snapshotControl interface {
	SetSnapshotKey(ctx context.Context, who caller.Caller, k api.SnapshotKey) error
}

// Snapshots is what this host can do about copies of the control state.
type Snapshots struct {
	// Make writes one of the state as it is at this host.
	Make func() ([]byte, error)
	// List returns those that the hosts keep, newest first.
	List func(ctx context.Context) ([]api.SnapshotCopy, error)
	// Wake has the hosts' copies brought up to date, if this host leads.
	Wake func()
	// BackupFailure returns why the snapshots in the backup repository are not up to date, or nil. The field may be nil.
	BackupFailure func() error
}

const snapshotType = "application/octet-stream"

type fileOut struct {
	Indexed
	Type  string `header:"Content-Type"`
	Cache string `header:"Cache-Control"`
	Body  []byte
}

func (s snapshotRoutes) registerSnapshots() {
	file := operation("getSnapshot", http.MethodGet, api.PathSnapshot, "The whole control state, as a file",
		"It holds all secrets, the key of the certificate authority among them; they are encrypted once a key is set. vcnctl snapshot save writes it, and vcnd restore reads it.", 200, caller.SaveSnapshot)
	file.Responses["200"].Content = map[string]*huma.MediaType{snapshotType: {Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}}}
	add(s, file, func(context.Context, *nothing) (*fileOut, error) {
		index := s.cfg.State.View().Index()
		b, err := s.cfg.Snapshots.Make()
		return &fileOut{Indexed: at(index), Type: snapshotType, Cache: "no-store", Body: b}, err
	})
	add(s, operation("listSnapshots", http.MethodGet, api.PathSnapshots, "The copies of the control state that hosts keep", "Newest first.", 200, caller.ReadHosts),
		func(ctx context.Context, _ *nothing) (*listOf[api.SnapshotCopy], error) {
			index := s.cfg.State.View().Index()
			list, err := s.cfg.Snapshots.List(ctx)
			return listAt(index, list), err
		})
	addRequest(s, repeats(always, operation("setSnapshotKey", http.MethodPut, api.PathSnapshotKey, "Seal all snapshots to a public key",
		"Hosts also seal the plain copies that they keep. vcnd restore needs the private half from then on. Another key than the present one is a conflict, unless replace is set.",
		200, caller.SaveSnapshot)), s.setSnapshotKey)
}

func (s snapshotRoutes) setSnapshotKey(ctx context.Context, _ *BodyIn, k api.SnapshotKey) (*oneOf[api.SnapshotKey], error) {
	if err := s.control.SetSnapshotKey(ctx, callerOf(ctx), k); err != nil {
		return nil, err
	}
	s.cfg.Snapshots.Wake()
	return answerOf(s, api.SnapshotKey{PublicKey: k.PublicKey, CA: k.CA, HostsReadCA: true}, nil)
}

// backupFindings says why the snapshots in the backup repository are not up to date.
//
// Findings of the kind snapshot:
//   - "the backup of the control state fails": vcn cannot save a snapshot in the backup repository, or cannot delete
//     old snapshots there. The finding quotes the error of restic.
func (s Snapshots) backupFindings() []api.Finding {
	if s.BackupFailure == nil {
		return nil
	}
	err := s.BackupFailure()
	if err == nil {
		return nil
	}
	return []api.Finding{api.Finding{Kind: api.FindingSnapshot, Problem: "the backup of the control state fails: " + err.Error()}.
		WithRemedy("check the repository with %s on a storage host; the leader tries again every minute", api.Verbatim("restic snapshots"))}
}

// sealFindings says which copies of the control state can be read without a key. peers are the names of the Raft peers.
//
// Findings of the kind snapshot:
//   - "snapshots are not sealed": The site has no snapshot key, so anybody who can read a snapshot has every secret.
//     Only Raft peers get such snapshots, and the backup repository gets none.
//   - "it is no Raft peer, and keeps snapshots that are not sealed": The host still has unencrypted snapshots, although
//     only Raft peers should have them.
//   - "it keeps snapshots that are not sealed": The site has a snapshot key, and the host still has unencrypted
//     snapshots.
func sealFindings(publicKey string, copies []api.SnapshotCopy, peers []string) (out []api.Finding) {
	problem := "it keeps snapshots that are not sealed"
	remedy := api.Words("the leader has them sealed within an hour, and its log says why that fails; you may also remove them")
	if publicKey == "" {
		out = []api.Finding{api.Finding{Kind: api.FindingSnapshot,
			Problem: "snapshots are not sealed, so only Raft peers get them, and none goes to a backup repository; whoever reads one has every secret"}.
			WithRemedy("%s makes a key; keep that file safe, because %s needs it from then on", api.Verbatim("vcnctl snapshot seal KEYFILE"), api.Verbatim("vcnd restore"))}
		problem = "it is no Raft peer, and keeps snapshots that are not sealed"
		remedy = api.Textf("the leader has them removed a day after two peers have a newer one, unless a restore has lost their changes; "+
			"you may also remove them, or seal them with %s", api.Verbatim("vcnctl snapshot seal KEYFILE"))
		copies = slices.DeleteFunc(slices.Clone(copies), func(c api.SnapshotCopy) bool { return slices.Contains(peers, c.Host) })
	}
	plain := map[string][]string{}
	for _, c := range copies {
		if c.SealedTo == "" {
			plain[c.Host] = append(plain[c.Host], c.File)
		}
	}
	for _, host := range slices.Sorted(maps.Keys(plain)) {
		out = append(out, api.Finding{Kind: api.FindingSnapshot, Host: host, Problem: problem, Things: plain[host]}.WithRemedy("%s", remedy))
	}
	return out
}
