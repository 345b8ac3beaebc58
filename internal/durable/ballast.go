package durable

import (
	"crypto/rand"
	"errors"
	"os"
	"syscall"
)

// ballastStep is the unit of a ballast's size, so that it is seldom written.
const ballastStep = 128 << 10

// WriteWithBallast is WriteFile for a file that must change when the file system is full, because room is made only
// after that. It keeps a larger file beside it, and gives up that room for the moment of a write.
func WriteWithBallast(path string, data []byte, mode os.FileMode) error {
	ballast, size := path+".ballast", (2*len(data)/ballastStep+1)*ballastStep
	err := WriteFile(path, data, mode)
	if errors.Is(err, syscall.ENOSPC) && os.Remove(ballast) == nil {
		err = WriteFile(path, data, mode)
	}
	if info, missing := os.Stat(ballast); missing != nil || info.Size() < int64(size) {
		noise := make([]byte, size) // a file system that compresses gives zeros no room
		rand.Read(noise)
		_ = os.WriteFile(ballast, noise, 0o600) // it takes what room there is
	}
	return err
}
