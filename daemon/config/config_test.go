package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"vcn/api"
)

func writeConfig(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "vcnd.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestConfigurationIsRefusedWithFieldValueAndWhatWouldBeRight(t *testing.T) {
	const good = "name: h1\naddress: 10.0.0.1\n"
	for _, tc := range []struct {
		name, text string
		want       []string
	}{
		{"empty", "", []string{"the text is empty"}},
		{"only a comment", "# later\n", []string{"the text is empty"}},
		{"no YAML", "address: [10.0.0.1\n", []string{"cannot read the text as YAML or JSON: line 1"}},
		{"two documents", good + "---\nname: h2\n", []string{"more than one YAML document"}},
		{"a key twice", good + "name: h2\n", []string{`key "name" already set`}},
		{"too large", good + "#" + strings.Repeat("x", configBytesMax), []string{"larger than 64KiB"}},

		{"unknown field", good + "adress: 10.0.0.1\n", []string{`adress: want a known field; did you mean "address"?`}},
		{"unknown field within", good + "network: {publicbridge: br-pub}\n", []string{`network.publicbridge: want a known field; did you mean "publicBridge"?`}},
		{"field of another place", good + "voters: 5\n", []string{"voters: want a known field; "}},
		{"a list that is text", good + "classes: compute\n", []string{`classes: "compute": want a list: [compute]`}},
		{"a block that is text", good + "api: 10.0.0.1:7443\n", []string{`api: "10.0.0.1:7443": want fields: listen, names`}},
		{"no unit", good + "capacity: {memory: 8}\n", []string{`capacity.memory: "8": want a unit: 8MiB or 8GiB (units are KiB, MiB, GiB, TiB)`}},
		{"no unit", good + "storage: {reserve: 10}\n", []string{`storage.reserve: "10": want a unit: 10MiB or 10GiB`}},
		{"part of a core", good + "capacity: {cpus: 1.5}\n", []string{`capacity.cpus: "1.5": want a whole number`}},
		{"yes for true", good + "raft: {neverPeer: 7}\n", []string{`raft.neverPeer: "7": want true or false`}},
		{"several at once", good + "capacity: {memory: 8, storag: 1GiB}\n", []string{"capacity.memory: ", `capacity.storag: want a known field; did you mean "storage"?`}},

		{"an address of the pages with a path", good + "pages: {url: \"https://vcn.example.org/x\"}\n", []string{"pages.url: "}},
		{"a zone with a dot at its end", good + "dns: {zone: clusters.example.org.}\n", []string{`dns.zone: "clusters.example.org.": want a domain`}},
		{"a name server inside its zone", good + "dns: {zone: c.example.org, nameServers: [ns1.c.example.org]}\n", []string{`dns.nameServers[0]: "ns1.c.example.org": want a name outside dns.zone`}},
		{"name servers of no zone", good + "dns: {nameServers: [NS1]}\n", []string{"dns.zone: ", `dns.nameServers[0]: "NS1": want a host's name in small letters`}},
		{"no address", "name: h1\n", []string{`address: "": want this host's address`}},
		{"no one address", "name: h1\naddress: 0.0.0.0\n", []string{`address: "0.0.0.0": want this host's address`}},
		{"a name in capitals", "name: H1\naddress: 10.0.0.1\n", []string{`name: "H1": want 1-40 of a-z`}},
		{"unknown class", good + "classes: [gatway]\n", []string{`classes[0]: "gatway": want gateway, compute or storage`}},
		{"an address for users with a port", good + "userAddress: 192.0.2.11:443\n", []string{`userAddress: "192.0.2.11:443": want an address`}},
		{"listening without a port", good + "api: {listen: 0.0.0.0}\n", []string{`api.listen: "0.0.0.0": want address:port`}},
		{"gossip everywhere", good + "gossip: {listen: \"0.0.0.0:7445\"}\n", []string{`gossip.listen: "0.0.0.0:7445": want one address`}},
		{"packets too large", good + "network: {mtu: 99999999}\n", []string{`network.mtu: "99999999": want 1280-9216 bytes`}},
		{"packets too small", good + "network: {mtu: 1279}\n", []string{`network.mtu: "1279": want 1280-9216 bytes`}},
		{"negative packets", good + "network: {mtu: -1}\n", []string{`network.mtu: "-1": want 1280-9216 bytes`}},
		{"negative cores", good + "capacity: {cpus: -3}\n", []string{`capacity.cpus: "-3": want 1-1048576`}},
		{"too many cores", good + "capacity: {cpus: 1048577}\n", []string{`capacity.cpus: "1048577": want 1-1048576`}},
		{"too much memory", good + "capacity: {memory: 1025TiB}\n", []string{`capacity.memory: "1025TiB": want at most 1024TiB`}},
		{"too much storage", good + "capacity: {storage: 1025TiB}\n", []string{`capacity.storage: "1025TiB": want at most 1024TiB`}},
		{"too much in reserve", good + "storage: {reserve: 1025TiB}\n", []string{`storage.reserve: "1025TiB": want at most 1024TiB`}},
		{"too little for builds", good + "images: {buildMemory: 512MiB}\n", []string{`images.buildMemory: "512MiB": want 1GiB to 1024TiB`}},
		{"relative data", good + "dataDir: data\n", []string{`dataDir: "data": want an absolute path`}},
		{"relative volumes", good + "storage: {dir: ./volumes}\n", []string{`storage.dir: "./volumes": want an absolute path`}},
		{"relative images", good + "images: {dir: a, cache: b, init: c, fetchNetns: d}\n", []string{
			`images.dir: "a": want an absolute path`, `images.cache: "b": want`, `images.init: "c": want`, `images.fetchNetns: "d": want`}},
		{"a key beside what it seals", good + "raft: {keyFile: /var/lib/vcn/raft/key}\n", []string{`raft.keyFile: "/var/lib/vcn/raft/key": want a file outside`}},
		{"a certificate without its key", good + "pages: {certFile: /etc/vcn/pages.crt, listen: \":443\"}\n", []string{`pages.keyFile: "": want the absolute path`, `pages.listen: ":443": want`}},
		{"ACME without a server", good + "pages: {acme: {names: [\"*.example.org\"], eabKeyID: k}}\n", []string{
			`pages.acme.directory: "": want the URL`, `pages.acme.names[0]: "*.example.org": want a full name`, `pages.acme.eabKeyFile: "": want`}},
		{"a wildcard for applications", good + "pages: {apps: \"*.example.org\"}\n", []string{`pages.apps: "*.example.org": want a domain in small letters`}},
		{"applications beside the pages", good + "pages: {apps: example.org, acme: {directory: \"https://ca.test/dir\", names: [vcn.example.org, \"*.example.org\"]}}\n",
			[]string{`pages.apps: "example.org": want a domain of its own: under vcn.example.org`}},
		{"files and ACME", good + "pages: {certFile: /c, keyFile: /k, acme: {directory: \"https://ca.test/dir\"}}\n", []string{`pages.certFile: "/c": want nothing`, `pages.acme.names: "": want`}},
		{"unknown CPU mode", good + "libvirt: {cpuMode: host}\n", []string{`libvirt.cpuMode: "host": want host-model or host-passthrough`}},
		{"relative socket", good + "libvirt: {socket: libvirt-sock}\n", []string{`libvirt.socket: "libvirt-sock": want an absolute path`}},
		{"unknown volumes", good + "storage: {driver: zfs}\n", []string{`storage.driver: "zfs": want auto, file or lvm`}},
		{"unknown engine", good + "storage: {engine: tgt}\n", []string{`storage.engine: "tgt": want auto, embedded or lio`}},
		{"unknown initiator", good + "initiator: vmware\n", []string{`initiator: "vmware": want qemu or kernel`}},
		{"LVM without a volume group", good + "storage: {driver: lvm}\n", []string{`storage.volumeGroup: "": want the LVM volume group`}},
		{"files with a volume group", good + "storage: {driver: file, volumeGroup: vg0}\n", []string{`storage.volumeGroup: "vg0": want nothing, because`}},
		{"a pool without a volume group", good + "storage: {thinPool: p}\n", []string{`storage.thinPool: "p": want storage.volumeGroup`}},
		{"a path for a volume group", good + "storage: {volumeGroup: /dev/vg0}\n", []string{`storage.volumeGroup: "/dev/vg0": want the name`}},
		{"a resolver on this host alone", good + "nodes: {resolvers: [127.0.0.53]}\n", []string{`nodes.resolvers[0]: "127.0.0.53": want the address of a name server`}},
		{"a proxy without a scheme", good + "nodes: {proxy: 'proxy:3128', noProxy: ['*.org']}\n", []string{`nodes.proxy: "proxy:3128": want a URL`, `nodes.noProxy[0]: "*.org"`}},
		{"a proxy beyond the last port", good + "nodes: {proxy: 'http://proxy:65536'}\n", []string{`want a URL with a port`}},
		{"a proxy with a password", good + "nodes: {proxy: 'http://a:b@proxy:3128'}\n", []string{`nodes.proxy: "(not shown)"`}},
		{"half of conda", good + "nodes: {conda: {channels: ['https://me:pw@mirror/a', 'https://b.example/a/']}}\n",
			[]string{`nodes.conda.micromamba: ""`, `nodes.conda.sha256`, `channels[0]: "https://…@mirror/a"`, `one channel of each name`}},
		{"a mirror of CRAN with a password", good + "nodes: {cran: 'https://me:pw@mirror'}\n", []string{`nodes.cran: "https://…@mirror": want a URL without a password`}},
		{"exceptions from no proxy", good + "nodes: {noProxy: [a]}\n", []string{`because nodes.noProxy is set`}},
		{"a time server that is a line", good + "nodes: {timeServers: [\"server a\"]}\n", []string{`nodes.timeServers[0]: "server a": want the name or address`}},
		{"a source without a release", good + "nodes: {packageSources: [\"deb http://deb.example.org/\"]}\n", []string{`nodes.packageSources[0]: "deb http://deb.example.org/": want a line of sources.list`}},
		{"a source with a password", good + "nodes: {packageSources: [\"deb https://u:p4ss@deb.example.org/ stable main\"]}\n", []string{`nodes.packageSources[0]: "(not shown)": want a line of sources.list without a password`}},
		{"four voters", good + "raft: {voters: 4}\n", []string{`raft.voters: "4": want 3 or 5`}},
		{"a length without a unit", good + "raft: {deadAfter: \"30\"}\n", []string{`raft.deadAfter: "30": want a duration`}},
		{"all at once", "name: H1\naddress: 10.0.0.1\nlogLevel: loud\nlibvirt: {accel: hvf}\nnetwork: {driver: gre}\n", []string{
			`name: "H1"`, `logLevel: "loud": want debug`, `libvirt.accel: "hvf": want auto`, `network.driver: "gre": want auto`}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			path := writeConfig(t, tc.text)
			_, err := Load(path)
			if err == nil {
				t.Fatal("accepted")
			}
			for _, want := range append(tc.want, path) {
				if !strings.Contains(err.Error(), want) {
					t.Errorf("error %v\nwant in it: %s", err, want)
				}
			}
		})
	}
}

func TestConfigurationIsReadAsPeopleWriteIt(t *testing.T) {
	c, err := Load(writeConfig(t, "\ufeffname: h1\r\naddress: 10.0.0.1\r\ncapacity: {cpus: 032}\r\nraft: {neverPeer: yes}\r\n"))
	if err != nil || c.Capacity.CPUs != 32 || !c.Raft.NeverPeer {
		t.Errorf("got %+v, %v", c, err)
	}
}

func TestConfigurationThatIsNotThereIsNamed(t *testing.T) {
	path := filepath.Join(t.TempDir(), "none.yaml")
	if _, err := Load(path); err == nil || !strings.Contains(err.Error(), path) {
		t.Errorf("error %v", err)
	}
	if _, err := Load(filepath.Dir(path)); err == nil || !strings.Contains(err.Error(), filepath.Dir(path)+": is a directory") {
		t.Errorf("a directory: %v", err)
	}
}

func TestConfigurationHasDefaultsForAllButTheAddress(t *testing.T) {
	c, err := Load(writeConfig(t, "name: h1\naddress: 10.0.0.1\n"))
	if err != nil {
		t.Fatal(err)
	}
	if c.DataDir != "/var/lib/vcn" || c.Storage.Dir != "/var/lib/vcn/volumes" || c.Images.Dir != "/var/lib/vcn/images" ||
		c.API.Listen != "10.0.0.1:7443" || c.Internal.Listen != "10.0.0.1:7444" || c.Gossip.Listen != "10.0.0.1:7445" ||
		c.Storage.Portal != "10.0.0.1:3260" || c.Storage.Reserve != api.GiB || c.VolumeDriver() != "file" || c.Storage.Engine != "auto" || c.Initiator != "qemu" || c.Raft.Voters != 3 || !c.Has(api.ClassCompute) || c.Has(api.ClassStorage) {
		t.Errorf("defaults %+v", c)
	}
	if d, err := time.ParseDuration(c.Raft.DeadAfter); err != nil || d != 30*time.Second {
		t.Errorf("raft.deadAfter %s", c.Raft.DeadAfter)
	}
}

func TestAutoTakesTheKernelsTargetOnlyForTheKernelsInitiator(t *testing.T) {
	for _, tc := range []struct{ text, want string }{
		{"", "embedded"},
		{"initiator: kernel\n", "auto"},
		{"initiator: kernel\nstorage: {writeThrough: true}\n", "embedded"},
		{"storage: {engine: lio}\n", "lio"},
		{"storage: {engine: lio, writeThrough: true}\n", "lio"},
	} {
		c, err := Load(writeConfig(t, "name: h1\naddress: 10.0.0.1\n"+tc.text))
		if err != nil {
			t.Fatal(err)
		}
		if got := c.TargetEngine(); got != tc.want {
			t.Errorf("%q asks for %s, want %s", tc.text, got, tc.want)
		}
	}
}

func TestConfigurationThatGivesEverythingIsTaken(t *testing.T) {
	want := Config{
		Name: "h1", DataDir: "/srv/vcn", Address: "10.0.0.1", Classes: []api.Class{api.ClassGateway, api.ClassStorage}, FailureDomain: "rack1",
		API:      Listener{Listen: "0.0.0.0:7443", Names: []string{"vcn.example"}},
		Internal: Listener{Listen: "10.0.0.1:1"}, Gossip: Listener{Listen: "10.0.0.1:2"},
		Storage: Storage{
			Driver: "lvm", Dir: "/srv/volumes", VolumeGroup: "vg0", ThinPool: "pool", Engine: "embedded", WriteThrough: true,
			Portal: "10.0.0.1:3", Reserve: 5 * api.GiB,
		},
		Initiator:   "kernel",
		Network:     Network{Driver: "vxlan", Underlay: "eth0", PublicBridge: "br-pub", MTU: 9216},
		Nodes:       Nodes{Resolvers: []string{"192.0.2.53"}, TimeServers: []string{"ntp.example.org"}, PackageSources: []string{"deb [arch=amd64] http://deb.example.org/debian bookworm main"}},
		Images:      Images{Dir: "/srv/images", Cache: "/srv/cache", Init: "/opt/vcn-init", FetchNetns: "/run/netns/x"},
		Libvirt:     Libvirt{Socket: "/run/l", Accel: "tcg"},
		Capacity:    Capacity{CPUs: 3, Memory: 8 * api.GiB, Storage: 100 * api.GiB},
		Raft:        Raft{Voters: 5, NeverPeer: true, DeadAfter: "1m"},
		DNS:         DNS{Zone: "clusters.example.org", Listen: "192.0.2.11:53", NameServers: []string{"ns1.example.org"}},
		WorkerDelay: "0s", LogLevel: "debug",
	}
	text, err := yaml.Marshal(want)
	if err != nil {
		t.Fatal(err)
	}
	got, err := Load(writeConfig(t, string(text)))
	if err != nil {
		t.Fatal(err)
	}
	again, err := yaml.Marshal(got)
	if err != nil || string(again) != string(text) {
		t.Errorf("read %s, %v\nwant %s", again, err, text)
	}
}

func TestAddressOfThePages(t *testing.T) {
	acme := ACME{Names: []string{"vcn.example.org"}}
	for want, p := range map[string]Pages{
		"":                             {},
		"https://portal.example.org":   {URL: "https://portal.example.org/", ACME: acme},
		"https://vcn.example.org":      {Listen: "0.0.0.0:443", ACME: acme},
		"https://vcn.example.org:7443": {ACME: acme},
	} {
		c := Config{Pages: p, API: Listener{Listen: "0.0.0.0:7443"}}
		if got := c.PagesURL(); got != want {
			t.Errorf("%+v: %q, want %q", p, got, want)
		}
	}
}
