package nocloud

import (
	"bytes"
	"crypto/rand"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kdomanski/iso9660"
	"sigs.k8s.io/yaml"

	"vcn/rolls"
)

const oddKey = `ssh-ed25519 AAAA it's $(false) 😀`

func seedOf(t *testing.T, node string) Seed {
	t.Helper()
	catalog, err := rolls.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	recipe, err := catalog.Resolve(nil, rolls.ApplianceFrontend)
	if err != nil {
		t.Fatal(err)
	}
	secrets, err := rolls.MakeSecrets([]rolls.Recipe{recipe}, []string{"frontend", "compute-0"}, []string{"alice"}, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	dns := []string{"192.0.2.53"}
	return Seed{Node: node, Disk: "v-1", UserData: "#cloud-config\nruncmd: [date]\n", Cluster: rolls.Cluster{
		Nodes: []rolls.Node{
			{Name: "frontend", Private: rolls.NIC{MAC: "02:00:00:00:00:01", Address: "10.1.0.1/16", DNS: dns},
				Public: &rolls.NIC{MAC: "02:00:00:00:00:02", Address: "192.0.2.5/24", Gateway: "192.0.2.1", DNS: dns}},
			{Name: "compute-0", Private: rolls.NIC{MAC: "02:00:00:00:00:03", Address: "10.1.0.2/16", Gateway: "10.1.0.1", DNS: dns}},
		},
		Users: []rolls.User{{Name: "alice", UID: 1000, Admin: true, Keys: []string{oddKey}}}, Gone: []string{"bob"},
		Mounts: []rolls.Mount{{Volume: "d-1", Path: "/data"}}, Exposed: []rolls.Ports{{Protocol: "udp", Range: "600-610"}}, Secrets: secrets,
	}}
}

// vendorParts reads the vendor data as cloud-init does.
func vendorParts(t *testing.T, s Seed) (config settings, script string) {
	t.Helper()
	files, err := s.Files()
	var parts []part
	if err == nil {
		err = yaml.UnmarshalStrict(files["vendor-data"], &parts)
	}
	if err == nil {
		err = yaml.UnmarshalStrict([]byte(parts[0].Content), &config)
	}
	if err != nil {
		t.Fatal(err)
	}
	return config, parts[1].Content
}

func TestTheSeedIsACDThatCloudInitFinds(t *testing.T) {
	iso, err := seedOf(t, "compute-0").ISO()
	if err != nil {
		t.Fatal(err)
	}
	image, err := iso9660.OpenImage(bytes.NewReader(iso))
	if err != nil {
		t.Fatal(err)
	}
	root, _ := image.RootDir()
	files, err := root.GetChildren()
	var names []string
	for _, f := range files {
		names = append(names, f.Name())
	}
	slices.Sort(names)
	if label, _ := image.Label(); err != nil || label != "cidata" || strings.Join(names, " ") != "meta-data network-config user-data vendor-data" {
		t.Errorf("the CD %q has %v, %v", label, names, err)
	}
}

func TestAWorkerGetsItsOwnKeyAndTheFrontendAsGateway(t *testing.T) {
	s := seedOf(t, "compute-0")
	files, _ := s.Files()
	const network = `{"version":1,"config":[{"type":"physical","name":"eth0","mac_address":"02:00:00:00:00:03",` +
		`"subnets":[{"type":"static","address":"10.1.0.2/16","gateway":"10.1.0.1","dns_nameservers":["192.0.2.53"]}]}]}`
	if string(files["network-config"]) != network || string(files["user-data"]) != s.UserData || string(files["meta-data"]) != `{"instance-id":"v-1","local-hostname":"compute-0"}` {
		t.Errorf("the seed has\n%s\n%s\n%s", files["network-config"], files["user-data"], files["meta-data"])
	}
	config, script := vendorParts(t, s)
	if config.HostKeys["ed25519_private"] != string(s.Cluster.Secrets.PrivateHostKey("compute-0")) || config.HostKeys["ed25519_public"] == "" {
		t.Error("the worker lacks its host key")
	}
	if strings.Contains(script, string(s.Cluster.Secrets.PrivateHostKey("frontend"))) || strings.Contains(script, "d-1") {
		t.Error("the worker has what is the frontend's")
	}
}

func TestTheScriptGetsEachValueAsOneWord(t *testing.T) {
	s := seedOf(t, "frontend")
	_, script := vendorParts(t, s)
	check := exec.Command("sh", "-n")
	check.Stdin = strings.NewReader(script)
	if out, err := check.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	values, ok := strings.CutSuffix(script, bootScript)
	if !ok {
		t.Fatal("the script has changed on its way")
	}
	out, err := exec.Command("sh", "-c", values+`account() { echo "$# $1 $2 $3 $4"; }; gone() { echo gone $1; }; volume() { echo $*; }
each_account && volumes && echo $ports $public_mac && printf %s "$hosts"`).CombinedOutput()
	want := "5 alice 1000 admin " + strings.Replace(oddKey, "😀", "?", 1) + "\n" + s.Cluster.Secrets.PublicAccountKey("alice") + "\n\ngone bob\nd-1 /data\n" +
		"tcp/22 udp/600-610 02:00:00:00:00:02\n10.1.0.1 frontend frontend.cluster.internal # vcn\n10.1.0.2 compute-0 compute-0.cluster.internal # vcn\n"
	if err != nil || string(out) != want {
		t.Errorf("%v: the script has\n%swant\n%s", err, out, want)
	}
}

func TestVolumesPassBetweenOlderAndNewerImages(t *testing.T) {
	functions := strings.Join(regexp.MustCompile(`(?ms)^\w+_ext4\(\) \{.*?^\}\n`).FindAllString(bootScript, -1), "")
	for script, want := range map[string]string{
		`mke2fs() { echo "$*"; }; make_ext4 disk`:                                                                   "-O ^orphan_file",
		`mke2fs() { [ "$1" != -O ] && echo made; }; make_ext4 disk`:                                                 "made",
		`e2fsck() { return 1; }; check_ext4 disk /data && echo repaired`:                                            "repaired",
		`e2fsck() { return 4; }; ! check_ext4 disk /data`:                                                           "damaged",
		`e2fsck() { echo "disk has unsupported feature(s): FEATURE_C12" >&2; return 12; }; ! check_ext4 disk /data`: "tune2fs -O ^orphan_file",
	} {
		if out, err := exec.Command("sh", "-c", functions+script).Output(); err != nil || !strings.Contains(string(out), want) {
			t.Errorf("%s: %q, %v", script, out, err)
		}
	}
}
