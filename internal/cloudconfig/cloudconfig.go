package cloudconfig

import (
	"fmt"
	"io"
	"slices"
	"sort"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"vcn/internal/lazyregexp"
)

// Findings is what is wrong with a cloud-config.
type Findings struct {
	Wants    []string // what is wanted instead of something that cloud-init drops
	Warnings []string
}

// findingsMax bounds the wants, and also the warnings.
const findingsMax = 10

func (f *Findings) want(n *yaml.Node, what, dropped string) {
	if len(f.Wants) < findingsMax {
		f.Wants = append(f.Wants, fmt.Sprintf("in line %d %s: cloud-init would drop %s", n.Line, what, dropped))
	}
}

func (f *Findings) warn(n *yaml.Node, text string) {
	if len(f.Warnings) < findingsMax {
		f.Warnings = append(f.Warnings, fmt.Sprintf("line %d of the user data: %s", n.Line, text))
	}
}

const (
	wholeFile = "the whole file"
	// tab replaces tabs before parsing. PyYAML takes them only in quotes, blocks and comments, where
	// this letter does no harm either.
	tab = "\ue009"
)

// strict makes Go's parser stumble where PyYAML does, which also lacks the escape \' and wants a space before a block's comment.
var strict = strings.NewReplacer("\t", tab, `\'`, `\q'`, "|#", "|q#", ">#", ">q#")

// Check reads a cloud-config as cloud-init does.
func Check(text string) (f Findings) {
	doc, next, err := parse(strict.Replace(text))
	switch {
	case next != nil:
		f.want(next, "no second YAML document", wholeFile)
	case err != nil:
		f.want(&yaml.Node{Line: brokenLine(text)}, `valid YAML, with spaces for tabs and before comments, and without \' in double quotes`, wholeFile)
	case len(doc.Content) > 0:
		root := doc.Content[0]
		f.checkYAML(root, map[string]bool{})
		for i := 0; root.Kind == yaml.MappingNode && i < len(root.Content); i += 2 {
			f.checkKey(root.Content[i], resolved(root.Content[i+1]))
		}
	}
	return f
}

// parse returns the first document of a text, and the second if there is one.
func parse(text string) (doc yaml.Node, next *yaml.Node, err error) {
	d := yaml.NewDecoder(strings.NewReader(text))
	if err = d.Decode(&doc); err == nil {
		var second yaml.Node
		if err = d.Decode(&second); err == nil {
			next = &second
		}
	}
	if err == io.EOF {
		err = nil
	}
	return doc, next, err
}

// brokenLine returns the first line in which strict breaks a text, or else the last one. It searches only the
// lines that strict changes, because each step parses the text again.
func brokenLine(text string) int {
	lines := slices.Collect(strings.Lines(strings.TrimRight(text, "\n")))
	var changed []int // numbers of lines
	for i, line := range lines {
		if strict.Replace(line) != line {
			changed = append(changed, i+1)
		}
	}
	first := sort.Search(len(changed), func(i int) bool {
		head, tail := strings.Join(lines[:changed[i]], ""), strings.Join(lines[changed[i]:], "")
		_, _, err := parse(strict.Replace(head) + tail)
		return err != nil
	})
	return append(changed, len(lines))[first]
}

func resolved(n *yaml.Node) *yaml.Node {
	if n.Alias != nil {
		return n.Alias
	}
	return n
}

var (
	knownTag = lazyregexp.New(`^!!(?:str|int|float|bool|null|binary|timestamp|seq|map|set|omap|pairs|merge|python/unicode)$`)
	date     = lazyregexp.New(`^\d{4}-\d\d-\d\d$`)
	// oldScalar matches the truth values and numbers that only YAML 1.1 has.
	oldScalar   = lazyregexp.New(`^(?:[Yy]es|YES|[Nn]o|NO|[Oo]n|ON|[Oo]ff|OFF|[1-9]\d*(?::[0-5]?\d)+)$`)
	decimalMode = lazyregexp.New(`^[4-7][0-7][0-7]$`)
)

// checkYAML finds what PyYAML refuses, and keys that replace earlier ones.
func (f *Findings) checkYAML(n *yaml.Node, anchors map[string]bool) {
	plain := n.Kind == yaml.ScalarNode && n.Style&^yaml.TaggedStyle == 0
	switch {
	case plain && strings.Contains(n.Value, tab):
		f.want(n, "spaces instead of the tab in or after this value", wholeFile)
	case n.Style&yaml.TaggedStyle != 0 && !knownTag.MatchString(n.Tag),
		plain && n.Style == 0 && (n.Value == "=" || n.Value == "<<" || isImpossibleDate(n.Value)):
		f.want(n, "quotes around the value", wholeFile)
	case n.Anchor != "" && anchors[n.Anchor]:
		f.want(n, "an anchor with a name of its own", wholeFile)
	}
	anchors[n.Anchor] = true
	lines := map[string]int{}
	for i, c := range n.Content {
		if n.Kind == yaml.MappingNode && i%2 == 0 {
			switch value := resolved(n.Content[i+1]); {
			case c.Tag == "!!merge" && value.Kind != yaml.ScalarNode:
				continue
			case value.Style == 0 && strings.HasSuffix(value.Value, ":"):
				f.want(value, "quotes around the value", wholeFile)
			case resolved(c).Kind != yaml.ScalarNode:
				f.want(c, "quotes around the value with brackets", wholeFile)
			case lines[c.Value] > 0:
				f.warn(c, fmt.Sprintf("this key replaces the one of line %d", lines[c.Value]))
			}
			lines[c.Value] = c.Line
		}
		f.checkYAML(c, anchors)
	}
}

// isImpossibleDate reports whether a text looks like a date, such as 2031-02-30, and is none.
func isImpossibleDate(text string) bool {
	if !date.MatchString(text) {
		return false
	}
	_, err := time.Parse(time.DateOnly, text)
	return err != nil
}

func isText(n *yaml.Node) bool {
	return n.Tag == "!!str" && (n.Style != 0 || !oldScalar.MatchString(n.Value))
}

// valueOf returns the value of a key in a mapping, or nil.
func valueOf(n *yaml.Node, key string) *yaml.Node {
	for i := 0; n.Kind == yaml.MappingNode && i < len(n.Content); i += 2 {
		if n.Content[i].Value == key {
			return resolved(n.Content[i+1])
		}
	}
	return nil
}

// checkKey checks a key at the top of the file.
func (f *Findings) checkKey(key, value *yaml.Node) {
	name := key.Value
	switch off := slices.Contains([]string{"false", "no", "off"}, strings.ToLower(value.Value)); {
	case value.Tag == "!!null":
	case overrides[name] != "":
		if !off {
			f.warn(key, name+" "+overrides[name])
		}
	case name == "runcmd", name == "bootcmd", name == "write_files", name == "packages":
		if value.Kind == yaml.SequenceNode {
			for _, item := range value.Content {
				f.checkItem(name, resolved(item))
			}
		} else if name != "packages" || !isText(value) || strings.Contains(value.Value, " ") {
			f.want(value, `a list, with "- " before each entry`, "all of "+name)
		}
	case !slices.Contains(knownKeys, name) && value.Anchor == "":
		f.warn(key, "cloud-init may ignore this key; check its spelling and its indentation")
	}
}

// checkItem checks an entry of one of the lists that most files have.
func (f *Findings) checkItem(list string, n *yaml.Node) {
	switch {
	case list == "write_files":
		if valueOf(n, "path") == nil && valueOf(n, "<<") == nil {
			f.want(n, `an entry with "path:"`, "this file")
		}
		if c := valueOf(n, "content"); c != nil && !isText(c) && c.Tag != "!!binary" {
			f.want(c, "quotes around the content", "this file and those after it")
		}
		if p := valueOf(n, "permissions"); p != nil && p.Style == 0 && decimalMode.MatchString(p.Value) {
			f.warn(p, "permissions without a leading 0 are read as a decimal number; write them like '0644'")
		}
	case isText(n), n.Kind == yaml.SequenceNode:
	case list != "packages" && n.Tag != "!!null":
		f.want(n, "quotes around the command, which YAML does not read as text", "all of "+list)
	case list == "packages" && valueOf(n, "apt") == nil && valueOf(n, "snap") == nil:
		f.want(n, "a package's name, or [NAME, VERSION]", "all of "+list)
	}
}

// overrides has the keys that undo what vcn's own configuration sets.
var overrides = map[string]string{
	"manage_etc_hosts":          "lets cloud-init rewrite /etc/hosts, by which the nodes find each other",
	"hostname":                  "gives all nodes the same name",
	"fqdn":                      "gives all nodes the same name",
	"preserve_hostname":         "keeps the nodes from getting their names",
	"prefer_fqdn_over_hostname": "may change the names of the nodes",
	"ssh_keys":                  "may replace the host key that vcnctl ssh and the other nodes expect",
	"updates":                   "may keep a resumed cluster from getting its new addresses",
	"vendor_data":               "may switch off the accounts, the firewall and the report that a node is ready",
	"cloud_init_modules":        "replaces the modules that set a node's name and host key",
	"network":                   "has no effect in user data; vcn configures the network",
	"power_state":               "stops or restarts each node after its first boot",
}

// knownKeys has the other keys that cloud-init reads. Later versions may have more, so another key is only a warning.
var knownKeys = strings.Fields(`<< allow_public_ssh_keys ansible apk_repos apt apt_pipelining apt_reboot_if_required apt_update apt_upgrade authkey_hash
	autoinstall byobu_by_default ca-certs ca_certs chef chpasswd cloud_config_modules cloud_final_modules create_hostname_file device_aliases
	disable_ec2_metadata disable_root disable_root_opts disk_setup drivers fan final_message fs_setup groups growpart grub-dpkg grub_dpkg keyboard
	landscape locale locale_configfile lxd manage_resolv_conf mcollective merge_how merge_type migrate mount_default_fields mounts no_ssh_fingerprints
	ntp output package_reboot_if_required package_update package_upgrade password phone_home puppet random_seed reporting resize_rootfs resolv_conf
	rh_subscription rsyslog salt_minion snap spacewalk ssh ssh_authorized_keys ssh_deletekeys ssh_fp_console_blacklist ssh_genkeytypes ssh_import_id
	ssh_key_console_blacklist ssh_publish_hostkeys ssh_pwauth ssh_quiet_keygen swap system_info timezone ubuntu_advantage ubuntu_pro user users
	wireguard yum_repo_dir yum_repos zypper`)
