package agent

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"

	"vcn/rolls"
)

// givenFile, among a node's files, lists the live files that the node is known to have. It is no part of
// liveFile, because that is read in every round.
const givenFile = "given.json"

// wholeBytesMax is the largest live part that is always sent whole. It is one exchange with the guest's agent.
// A frontend with 1 000 accounts would need a hundred of them, and would then compare 3 000 files.
const wholeBytesMax = 32 << 10

// liveNews returns the live part without the files that the node has. All other files leave givenFile first:
// a push that fails may have changed them, and an account that goes loses its files. So a node that refuses
// the new end of a file gets all of it with the next try.
func (a *Agent) liveNews(dir string, made rendered, have liveState) ([]byte, error) {
	if made.files == nil {
		return made.live, nil
	}
	given := rolls.LiveFiles{}
	if b, err := a.cfg.Files.Read(filepath.Join(dir, givenFile)); !have.Listed || err != nil || json.Unmarshal(b, &given) != nil || given == nil {
		given = rolls.LiveFiles{} // to send all does no harm
	}
	same := maps.Clone(given)
	maps.DeleteFunc(same, func(name, sum string) bool { return made.files[name] != sum })
	if err := writeGiven(a.cfg.Files, dir, same); err != nil {
		return nil, err
	}
	return rolls.LiveNews(made.live, given, made.tails)
}

// writeGiven writes givenFile, unless given is nil.
func writeGiven(files Files, dir string, given rolls.LiveFiles) error {
	if given == nil {
		return nil
	}
	b, err := json.Marshal(given)
	if err != nil {
		return fmt.Errorf("encode live files of node: %w", err)
	}
	return files.Write(filepath.Join(dir, givenFile), b)
}
