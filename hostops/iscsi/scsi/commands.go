package scsi

import "encoding/binary"

// Operation codes (SPC-4, SBC-3).
const (
	opTestUnitReady  = 0x00
	opRequestSense   = 0x03
	opInquiry        = 0x12
	opModeSense6     = 0x1a
	opStartStop      = 0x1b
	opReadCapacity10 = 0x25
	opRead10         = 0x28
	opWrite10        = 0x2a
	opSyncCache10    = 0x35
	opWriteSame10    = 0x41
	opUnmap          = 0x42
	opModeSense10    = 0x5a
	opRead16         = 0x88
	opWrite16        = 0x8a
	opSyncCache16    = 0x91
	opWriteSame16    = 0x93
	opServiceIn16    = 0x9e
	opReportLUNs     = 0xa0
	opMaintenanceIn  = 0xa3

	saReadCapacity16 = 0x10
	saGetLBAStatus   = 0x12
	saReportOpcodes  = 0x0c

	noAction = -1
)

// command describes one command that the unit serves.
type command struct {
	op     byte
	action int // service action, noAction without
	// usage marks the bits of the CDB that are looked at, byte 0 being the
	// operation code (SPC-4 6.35.3); its length is the CDB's.
	usage string
	// run is nil for what gotgt's model serves.
	run func(*Unit, *call) Result
	// out returns how much data-out the CDB takes; nil means none.
	out func(cdb []byte) int
	// data commands read, change or flush the content of the volume.
	data bool
	// despiteAttention commands run although a unit attention is pending (SAM-5 5.14).
	despiteAttention bool
}

// commands lists what QEMU's initiator and the kernel's send to a disk
// (docs/design/storage.md, "Commands").
var commands = []command{
	{op: opTestUnitReady, action: noAction, usage: "\x00\x00\x00\x00\x00\x00"},
	{op: opRequestSense, action: noAction, usage: "\x03\x00\x00\x00\xff\x00", run: (*Unit).requestSense, despiteAttention: true},
	{op: opInquiry, action: noAction, usage: "\x12\x01\xff\xff\xff\x00", run: (*Unit).inquiry, despiteAttention: true},
	{op: opModeSense6, action: noAction, usage: "\x1a\x08\xff\xff\xff\x00", run: (*Unit).modeSense},
	{op: opStartStop, action: noAction, usage: "\x1b\x01\x00\x00\x03\x00", run: (*Unit).startStop},
	{op: opReadCapacity10, action: noAction, usage: "\x25\x00\xff\xff\xff\xff\x00\x00\x01\x00"},
	{op: opRead10, action: noAction, usage: "\x28\xf8\xff\xff\xff\xff\x00\xff\xff\x00", run: (*Unit).read, data: true},
	{op: opWrite10, action: noAction, usage: "\x2a\xf8\xff\xff\xff\xff\x00\xff\xff\x00", run: (*Unit).write, out: transferBytes, data: true},
	{op: opSyncCache10, action: noAction, usage: "\x35\x06\xff\xff\xff\xff\x00\xff\xff\x00", run: (*Unit).syncCache, data: true},
	{op: opWriteSame10, action: noAction, usage: "\x41\xfe\xff\xff\xff\xff\x00\xff\xff\x00", run: (*Unit).writeSame, out: writeSameBytes, data: true},
	{op: opUnmap, action: noAction, usage: "\x42\x01\x00\x00\x00\x00\x00\xff\xff\x00", run: (*Unit).unmap, out: unmapBytes, data: true},
	{op: opModeSense10, action: noAction, usage: "\x5a\x08\xff\xff\x00\x00\x00\xff\xff\x00", run: (*Unit).modeSense},
	{op: opRead16, action: noAction, usage: "\x88\xf8\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\x00\x00", run: (*Unit).read, data: true},
	{op: opWrite16, action: noAction, usage: "\x8a\xf8\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\x00\x00", run: (*Unit).write, out: transferBytes, data: true},
	{op: opSyncCache16, action: noAction, usage: "\x91\x06\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\x00\x00", run: (*Unit).syncCache, data: true},
	{op: opWriteSame16, action: noAction, usage: "\x93\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\x00\x00", run: (*Unit).writeSame, out: writeSameBytes, data: true},
	{op: opServiceIn16, action: saReadCapacity16, usage: "\x9e\x10\x00\x00\x00\x00\x00\x00\x00\x00\xff\xff\xff\xff\x00\x00", run: (*Unit).readCapacity16},
	{op: opServiceIn16, action: saGetLBAStatus, usage: "\x9e\x12\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\x00\x00", run: (*Unit).lbaStatus, data: true},
	{op: opReportLUNs, action: noAction, usage: "\xa0\x00\xff\x00\x00\x00\xff\xff\xff\xff\x00\x00", run: (*Unit).reportLUNs, despiteAttention: true},
	// init sets run: the list answers from itself.
	{op: opMaintenanceIn, action: saReportOpcodes, usage: "\xa3\x0c\x87\xff\xff\xff\xff\xff\xff\xff\x00\x00"},
}

// byOp holds the commands by operation code; one code can have several service actions.
var byOp [256][]*command

func init() {
	for i := range commands {
		c := &commands[i]
		if c.op == opMaintenanceIn {
			c.run = (*Unit).reportOpcodes
		}
		byOp[c.op] = append(byOp[c.op], c)
	}
}

// isServiceAction reports whether commands with this code have service actions.
func isServiceAction(op byte) bool { return len(byOp[op]) > 0 && byOp[op][0].action != noAction }

// Writes reports whether commands with this code change the content of a unit.
func Writes(op byte) bool { return len(byOp[op]) > 0 && byOp[op][0].out != nil }

// find returns the command of a CDB, nil if the unit does not serve it.
func find(cdb []byte) *command {
	for _, c := range byOp[cdb[0]] {
		if c.action == noAction || c.action == int(cdb[1]&0x1f) {
			return c
		}
	}
	return nil
}

// extent returns logical block address and count of a CDB of 10 or 16 bytes.
func extent(c []byte) (lba uint64, n uint32) {
	if c[0]>>5 == 4 { // 16 bytes
		return be64(c[2:]), be32(c[10:])
	}
	return uint64(be32(c[2:])), uint32(be16(c[7:]))
}

// transferBytes returns how much data the blocks of a CDB hold.
func transferBytes(c []byte) int {
	_, n := extent(c)
	return int(n) << blockShift
}

func unmapBytes(c []byte) int { return be16(c[7:]) }

func writeSameBytes(c []byte) int {
	if c[0] == opWriteSame16 && c[1]&0x01 != 0 { // NDOB
		return 0
	}
	return blockBytes
}

// reportOpcodes serves REPORT SUPPORTED OPERATION CODES (SPC-4 6.35).
func (u *Unit) reportOpcodes(k *call) Result {
	timeouts := k.cdb[2]&0x80 != 0
	var b []byte
	switch option := k.cdb[2] & 0x07; option {
	case 0:
		b = reportAll(timeouts)
	case 1, 2, 3:
		r, ok := reportOne(option, k.cdb[3], be16(k.cdb[4:]), timeouts)
		if !ok {
			return illegalAt(2)
		}
		b = r
	default:
		return illegalAt(2)
	}
	return Result{Data: cut(b, int(be32(k.cdb[6:])))}
}

const timeoutDescriptorBytes = 12

func timeoutDescriptor() []byte {
	b := make([]byte, timeoutDescriptorBytes)
	b[1] = timeoutDescriptorBytes - 2 // no timeouts are named
	return b
}

func reportAll(timeouts bool) []byte {
	b := make([]byte, 4)
	for _, c := range commands {
		d := make([]byte, 8)
		d[0] = c.op
		if c.action != noAction {
			binary.BigEndian.PutUint16(d[2:], uint16(c.action))
			d[5] |= 0x01
		}
		binary.BigEndian.PutUint16(d[6:], uint16(len(c.usage)))
		if timeouts {
			d[5] |= 0x02
			d = append(d, timeoutDescriptor()...)
		}
		b = append(b, d...)
	}
	binary.BigEndian.PutUint32(b, uint32(len(b)-4))
	return b
}

// reportOne returns the answer to options 1 (the code has no service actions), 2 (it
// has some) and 3 (either). It returns false if the option does not fit the code.
func reportOne(option, op byte, action int, timeouts bool) ([]byte, bool) {
	list := byOp[op]
	has := isServiceAction(op)
	if len(list) > 0 && (option == 1 && has || option == 2 && !has) {
		return nil, false
	}
	var c *command
	for _, x := range list {
		if !has || x.action == action {
			c = x
		}
	}
	b := make([]byte, 4)
	if c == nil {
		b[1] = 0x01 // not supported
		return b, true
	}
	b[1] = 0x03 // supported as the standard says
	binary.BigEndian.PutUint16(b[2:], uint16(len(c.usage)))
	b = append(b, c.usage...)
	if timeouts {
		b[1] |= 0x80
		b = append(b, timeoutDescriptor()...)
	}
	return b, true
}
