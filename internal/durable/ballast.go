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
	return writeWith(path+".ballast", int64(2*len(data)/ballastStep+1)*ballastStep, path, data, mode)
}

// WriteWithBallastOf is WriteWithBallast for a small file that may be new. It borrows the ballast of another file.
func WriteWithBallastOf(lender, path string, data []byte, mode os.FileMode) error {
	info, err := os.Stat(lender + ".ballast")
	if err != nil {
		return WriteFile(path, data, mode)
	}
	return writeWith(lender+".ballast", info.Size(), path, data, mode)
}

func writeWith(ballast string, size int64, path string, data []byte, mode os.FileMode) error {
	err := WriteFile(path, data, mode)
	if errors.Is(err, syscall.ENOSPC) && os.Remove(ballast) == nil {
		err = WriteFile(path, data, mode)
	}
	if info, missing := os.Stat(ballast); missing != nil || info.Size() < size {
		noise := make([]byte, size) // a file system that compresses gives zeros no room
		rand.Read(noise)
		_ = os.WriteFile(ballast, noise, 0o600) // it takes what room there is
	}
	return err
}
