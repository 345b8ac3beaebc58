package httpapi

import "testing"

func TestRelayedSSHIsBoundedForEachCallerAndProject(t *testing.T) {
	var c sshCounts
	ann, ben, eve := sshGrant{Caller: "ann", Project: "a"}, sshGrant{Caller: "ben", Project: "a"}, sshGrant{Caller: "eve", Project: "b"}
	if !c.add(ann, sshPerCallerMax) || c.add(ann, 1) || !c.add(ben, 1) {
		t.Error("a caller's bound does not hold, or holds for another")
	}
	if c.add(ann, sshPerProjectMax); c.add(ben, 1) || !c.add(eve, 1) {
		t.Error("a project's bound does not hold, or holds for another")
	}
	c.add(ann, -sshPerCallerMax-1-sshPerProjectMax)
	c.add(ben, -2)
	if c.add(eve, -1); len(c.open) > 0 {
		t.Errorf("closed connections leave %v", c.open)
	}
}
