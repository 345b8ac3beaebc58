package scsi

import gotgt "github.com/gostor/gotgt/pkg/scsi"

const (
	bitFUA  = 0x08
	protect = 0xe0 // RDPROTECT, WRPROTECT: no protection information
)

// within returns the blocks that a CDB names. bad is the answer if they do not exist.
func (u *Unit) within(c []byte) (lba uint64, n uint32, bad *Result) {
	lba, n = extent(c)
	if c[1]&protect != 0 {
		r := illegalField()
		return 0, 0, &r
	}
	t := u.blocks.Load()
	if lba > t || uint64(n) > t-lba || n == 0 && lba >= t {
		r := illegalRange()
		return 0, 0, &r
	}
	return lba, n, nil
}

// writable does what within does, for commands that write: bad is also the answer if the
// unit has failed.
func (u *Unit) writable(c []byte) (lba uint64, n uint32, bad *Result) {
	if lba, n, bad = u.within(c); bad != nil {
		return lba, n, bad
	}
	if u.Failed() != "" {
		r := Check(gotgt.MEDIUM_ERROR, gotgt.ASC_WRITE_ERROR)
		return 0, 0, &r
	}
	return lba, n, nil
}

func (u *Unit) read(k *call) Result {
	lba, n, bad := u.within(k.cdb)
	if bad != nil {
		return *bad
	}
	if n > maxTransferBlocks {
		return TooLarge()
	}
	total := int(n) << blockShift
	// No more than the initiator takes: the rest would be thrown away.
	want := min(total, (k.inMax+blockBytes-1)&^(blockBytes-1))
	if want == 0 {
		return Result{Total: total}
	}
	buf := NewBuffer(want)
	if _, err := u.file.ReadAt(buf.B, int64(lba)<<blockShift); err != nil {
		buf.Free()
		return readError(err)
	}
	return Result{Data: buf.B, Total: total, buf: buf}
}

func (u *Unit) write(k *call) Result {
	lba, n, bad := u.writable(k.cdb)
	if bad != nil {
		return *bad
	}
	if n > maxTransferBlocks {
		return TooLarge()
	}
	// An initiator may send less than the CDB says. The residual tells it that all of that was taken.
	d := cut(k.out, int(n)<<blockShift)
	if len(d) == 0 {
		return Result{}
	}
	if _, err := u.file.WriteAt(d, int64(lba)<<blockShift); err != nil {
		return writeError(err)
	}
	return u.settle(k, k.cdb[1]&bitFUA != 0)
}

func (u *Unit) syncCache(k *call) Result {
	if _, _, bad := u.within(k.cdb); bad != nil {
		return *bad
	}
	if err := u.Sync(); err != nil {
		return writeError(err)
	}
	return Result{}
}
