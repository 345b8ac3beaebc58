package images

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"
)

// Offsets in the kernel's struct seccomp_data.
const (
	seccompNumber   = 0
	seccompArch     = 4
	seccompFirstArg = 16 // its lower half
)

// x32Bit marks the calls of the ABI x32, which otherwise have the numbers of amd64.
const x32Bit = 0x40000000

// syscallNumbers are the numbers of the filtered calls in one ABI.
type syscallNumbers struct {
	arch                       uint32
	clone, unshare, clone3     uint32
	addKey, requestKey, keyctl uint32
}

var syscallABIs = []syscallNumbers{
	{arch: unix.AUDIT_ARCH_X86_64, clone: 56, unshare: 272, clone3: 435, addKey: 248, requestKey: 249, keyctl: 250},
	{arch: unix.AUDIT_ARCH_I386, clone: 120, unshare: 310, clone3: 435, addKey: 286, requestKey: 287, keyctl: 288},
}

// syscallFilter returns a seccomp program that refuses what root can do to the host without a
// capability: to use its keyrings, and to make a user namespace, in which it could mount its
// cgroup and lift the limit.
func syscallFilter() []bpf.Instruction {
	var program []bpf.Instruction
	for _, abi := range syscallABIs {
		rules := abi.rules()
		program = append(program, bpf.LoadAbsolute{Off: seccompArch, Size: 4})
		program = append(program, ifEqual(abi.arch, rules...)...)
	}
	return append(program, bpf.RetConstant{Val: unix.SECCOMP_RET_KILL_PROCESS})
}

// rules returns the part of the filter that decides on the calls of one ABI.
func (n syscallNumbers) rules() []bpf.Instruction {
	allow := bpf.RetConstant{Val: unix.SECCOMP_RET_ALLOW}
	absent := bpf.RetConstant{Val: unix.SECCOMP_RET_ERRNO | uint32(unix.ENOSYS)}
	noUserNamespace := []bpf.Instruction{
		bpf.LoadAbsolute{Off: seccompFirstArg, Size: 4},
		bpf.JumpIf{Cond: bpf.JumpBitsSet, Val: unix.CLONE_NEWUSER, SkipFalse: 1},
		bpf.RetConstant{Val: unix.SECCOMP_RET_ERRNO | uint32(unix.EPERM)},
		allow,
	}
	return slices.Concat(
		[]bpf.Instruction{bpf.LoadAbsolute{Off: seccompNumber, Size: 4}, bpf.ALUOpConstant{Op: bpf.ALUOpAnd, Val: ^uint32(x32Bit)}},
		ifEqual(n.clone, noUserNamespace...),
		ifEqual(n.unshare, noUserNamespace...),
		ifEqual(n.clone3, absent), // a filter cannot read its flags, and libc goes on with clone
		ifEqual(n.addKey, absent),
		ifEqual(n.requestKey, absent),
		ifEqual(n.keyctl, absent),
		[]bpf.Instruction{allow},
	)
}

// ifEqual returns instructions that run then if the accumulator has the value.
func ifEqual(value uint32, then ...bpf.Instruction) []bpf.Instruction {
	return append([]bpf.Instruction{bpf.JumpIf{Cond: bpf.JumpEqual, Val: value, SkipFalse: uint8(len(then))}}, then...)
}

// openSyscallFilter returns a pipe from which bwrap can read the filter.
func openSyscallFilter() (*os.File, error) {
	program, err := bpf.Assemble(syscallFilter())
	if err != nil {
		return nil, fmt.Errorf("assemble the filter of system calls: %w", err)
	}
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	if err := errors.Join(binary.Write(w, binary.NativeEndian, program), w.Close()); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	return r, nil
}
