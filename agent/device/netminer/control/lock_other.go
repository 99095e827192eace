//go:build !linux

package control

import (
	"errors"
	"os"
)

// Agents run only on Linux. Other systems link this package for the names of drivers and places.

func tryLock(*os.File) error { return errors.ErrUnsupported }

func tryReadLock(*os.File) error { return errors.ErrUnsupported }
