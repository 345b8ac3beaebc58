package spellings

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"embed"
	"encoding/pem"
	"fmt"
	"math/big"
	"strings"
	"testing"
	"time"

	"vcn/api"
)

// The recordings hold only for these surroundings. Add to them, and change nothing that is there.

const (
	publicKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFww42rnJFnxFvwLTcBP342e4VxcULtOxmbzAdazSWkf"
	zoneName  = "Europe/Berlin"
)

// commandTime is when each command begins.
var commandTime = time.Date(2030, 10, 1, 8, 0, 0, 0, time.UTC)

//go:embed samples
var samples embed.FS

// sample returns a file of samples, with a public key for $KEY.
func sample(name string) string {
	text, err := samples.ReadFile("samples/" + name)
	if err != nil {
		panic(err)
	}
	return strings.ReplaceAll(string(text), "$KEY", publicKey)
}

var environment = map[string]string{"VCN_CONFIG": "contexts.yaml", "USER": "alice", "TZ": zoneName}

func getenv(name string) string { return environment[name] }

func readerZone(t *testing.T) *time.Location {
	zone, err := api.LoadZone(zoneName)
	must(t, err)
	return zone
}

// fixtures returns the files that commands find, by name.
func fixtures(t *testing.T) map[string]string {
	return map[string]string{
		"contexts.yaml": contexts(t),
		"key.pub":       publicKey + "\n",
		"people.csv":    "login,key\ncarl," + publicKey + "\n",
		"spec.yaml":     "{name: mine, slot: {start: asap, for: 3h}, workers: [{count: 5}], users: [{name: alice, keys: [" + publicKey + "]}]}",
		"project.yaml":  "{name: mine, description: grant}",
		"hosts.yaml":    "hosts: [{name: h, classes: [gateway, compute, storage], cpus: 8, memory: 64GiB, storage: 1TiB}]",
		"trace.swf":     "1 0 0 600 1 -1 -1 1 600 -1 1 1 1 1 1 1 -1 -1\n",
		"user-data":     "#cloud-config\npackages: [git]\n",
		"job.env":       "RATE=0.1\n",
	}
}

// contexts returns a file of contexts whose token fits its CA, so that no command fetches one.
func contexts(t *testing.T) string {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	must(t, err)
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	token := fmt.Sprintf("vcn.project.c1.t1.%064d.%x", 0, sha256.Sum256(der))
	return fmt.Sprintf(`{"current": "mine", "contexts": [{"name": "mine", "hosts": ["127.0.0.1:1"], "ca": %q, "token": %q}]}`, ca, token)
}
