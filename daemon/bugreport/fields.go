package bugreport

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"io"
	"slices"
	"strings"

	"vcn/api"
)

const leftOut = "(left out)"

// These are the allowed texts of each part, by their paths in JSON without indexes.
var (
	configTexts = strings.Fields(`name address classes initiator workerDelay logLevel logFormat api.listen internal.listen gossip.listen
		devices.name devices.match devices.addresses storage.class storage.driver storage.engine storage.portal storage.reserve
		ceph.monitors ceph.class ceph.keyType network.driver network.underlay network.publicBridge libvirt.accel
		capacity.memory capacity.storage capacity.diskRate capacity.netRate raft.deadAfter notify.mailTimeout notify.webhookTimeout
		login.sessionFor login.provider.scopes login.provider.groupsClaim dns.listen install.interface pages.listen audit.keep audit.size`)
	statusTexts = strings.Fields(`host leader version rotation`)
	hostTexts   = strings.Fields(`id name classes address status raft memory storage freeMemory freeStorage accel hypervisor network
		volumeDriver targetEngine initiator images version system started newer newerForTarget devices.pool devices.address`)
	eventTexts   = strings.Fields(`time kind host reservation`)
	findingTexts = strings.Fields(`kind host problem manual`)
	checkTexts   = strings.Fields(`id host time state passed slow figures.kind figures.peer link.peer problems.kind problems.host problems.remedy`)
	// Findings of these kinds speak of hosts, so their problem is allowed but for the names of clusters.
	kindsOfHosts = []string{
		api.FindingLeader, api.FindingHost, api.FindingMTU, api.FindingCopy, api.FindingSnapshot, api.FindingStore,
		api.FindingDiverged,
	}
)

// allowed returns a value as JSON, with leftOut in place of each text whose path is not listed.
func allowed[T any](value T, texts []string) ([]byte, error) {
	whole, err := json.Marshal(value)
	var out bytes.Buffer
	dec, enc := jsontext.NewDecoder(bytes.NewReader(whole)), jsontext.NewEncoder(&out, jsontext.WithIndent("  "))
	for err == nil {
		var token jsontext.Token
		if token, err = dec.ReadToken(); errors.Is(err, io.EOF) {
			return out.Bytes(), nil
		} else if err != nil {
			break
		}
		token = token.Clone()
		in, read := dec.StackIndex(dec.StackDepth())
		isName := in == '{' && read%2 == 1
		if token.Kind() == '"' && !isName && token.String() != "" && !slices.Contains(texts, pathOf(dec.StackPointer())) {
			token = jsontext.String(leftOut)
		}
		err = enc.WriteToken(token)
	}
	return nil, err
}

func pathOf(p jsontext.Pointer) string {
	isIndex := func(step string) bool { return strings.Trim(step, "0123456789") == "" }
	return strings.Join(slices.DeleteFunc(slices.Collect(p.Tokens()), isIndex), ".")
}
