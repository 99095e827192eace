package tabular

import (
	"archive/zip"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"strings"
)

// A few bytes can stand for many cells: a sparse row is padded, a shared string is repeated, and a day becomes its
// hours. These limits therefore count what a file expands to.
const (
	maxRows      = 1_200_000 // Ten years of five-minute prices fit, and so does a full sheet of Excel.
	maxCells     = 8 << 20
	maxCellBytes = 4 * MaxFileBytes // It bounds the text of all cells together.
	// maxLineFields bounds one line of CSV or one row of a sheet. It is Excel's limit.
	maxLineFields = 16384
	// maxLists bounds the sheets of a workbook, the files of an archive and the lists of a document.
	maxLists = 50_000
	// maxName is the length at which a member's or an element's name is cut, because every column below it repeats it.
	maxName = 500
)

// limitError reports a table that passes a limit. Its text is worded to follow a file's name in a message.
type limitError struct {
	most int
	what string
}

func (e limitError) Error() string {
	return fmt.Sprintf("has more than %d %s: take a shorter span, or fewer columns", e.most, e.what)
}

// Is makes every limit an ErrTooLong.
func (e limitError) Is(target error) bool { return target == ErrTooLong }

// budget counts what a file has expanded to. The zero value is ready.
type budget struct {
	rows, cells, bytes int
	// list allows four times as much. Only the command line reads lists, such as a year's jobs.
	list bool
}

// spendRow counts a row with the room that it takes.
func (b *budget) spendRow(row []string) error {
	bytes := 0
	for _, cell := range row {
		bytes += len(cell)
	}
	return b.spend(1, cap(row), bytes)
}

func (b *budget) spend(rows, cells, bytes int) error {
	b.rows, b.cells, b.bytes = b.rows+rows, b.cells+cells, b.bytes+bytes
	return b.err()
}

// err reports the limit that has been passed, if any.
func (b *budget) err() error {
	factor := 1
	if b.list {
		factor = 4
	}
	switch {
	case b.rows > factor*maxRows:
		return limitError{factor * maxRows, "rows"}
	case b.cells > factor*maxCells:
		return limitError{factor * maxCells, "cells"}
	case b.bytes > maxCellBytes:
		return limitError{maxCellBytes >> 20, "MiB in its cells"}
	}
	return nil
}

func clipName(name string) string {
	if len(name) <= maxName {
		return name
	}
	return strings.ToValidUTF8(name[:maxName], "")
}

// openZip counts the entries of an archive before the library makes a record for each.
func openZip(data string) (*zip.Reader, error) {
	const entryMagic = "PK\x01\x02"
	if strings.Count(data, entryMagic) > maxLists {
		return nil, fmt.Errorf("it has more than %d files", maxLists)
	}
	return zip.NewReader(strings.NewReader(data), int64(len(data)))
}

// attributeLimiter refuses a tag with a huge number of attributes, which the XML library would collect before
// it returns the tag. A tag cannot contain "<", and each attribute has a "=".
type attributeLimiter struct {
	io.Reader
	count int
}

func (l *attributeLimiter) Read(p []byte) (int, error) {
	n, err := l.Reader.Read(p)
	for _, c := range p[:n] {
		switch c {
		case '<':
			l.count = 0
		case '=':
			l.count++
			if l.count > maxLineFields {
				return 0, fmt.Errorf("an element has more than %d attributes", maxLineFields)
			}
		}
	}
	return n, err
}

// depthLimiter refuses elements that lie too deep, for each of which the XML library keeps a record.
type depthLimiter struct {
	decoder *xml.Decoder
	depth   int
}

func (l *depthLimiter) Token() (xml.Token, error) {
	token, err := l.decoder.RawToken()
	switch token.(type) {
	case xml.StartElement:
		l.depth++
	case xml.EndElement:
		l.depth--
	}
	if l.depth > maxXMLDepth {
		return nil, errors.New("its elements lie too deep")
	}
	return token, err
}
