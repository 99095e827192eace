package tabular

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"

	"github.com/sluice-project/sluice/workload"
)

// MaxFileBytes bounds the size of a file, both packed and unpacked.
const MaxFileBytes = 64 << 20

// ErrTooLong reports input that exceeds a size limit. Its text is worded to follow a file's name in a message.
var ErrTooLong = fmt.Errorf("is longer than %d MiB: take a shorter span, or fewer columns", MaxFileBytes>>20)

// ReadLimited reads r to its end. It returns ErrTooLong if there are more than limit bytes.
func ReadLimited(r io.Reader, limit int64) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, limit+1))
	if err == nil && int64(len(data)) > limit {
		err = ErrTooLong
	}
	return data, err
}

// Text is the content of a file, unpacked and converted to UTF-8. For an Excel workbook it is the unchanged bytes.
type Text struct {
	Body              string // This is the content.
	Note              string // It tells which encoding was assumed, if any.
	PossibleEncodings string // It names the candidates if several code pages fit.
	Growing           bool   // Another program may still be writing the last line.
}

// IsWorkbook reports whether the text is an Excel file.
func (t Text) IsWorkbook() bool { return strings.HasPrefix(t.Body, zipMagic) }

// Decode unpacks a file and converts it to UTF-8 from the encoding that it detects.
func Decode(name string, data []byte) (Text, error) { return DecodeAs(name, data, "") }

// DecodeAs is like Decode, but reads a file that is not Unicode in the named code page. An empty name means
// detection.
func DecodeAs(name string, data []byte, encoding string) (Text, error) {
	page := codePageNamed(encoding)
	if encoding != "" && page == nil {
		return Text{}, workload.Errorf(workload.Invalid, "encoding: %q is not known", encoding).Hint("one of %s", strings.Join(codePageNames(), ", "))
	}
	data, err := unpack(data)
	note, candidates := "", ""
	if err == nil && isWorkbook(data) {
		return Text{Body: string(data)}, nil
	}
	if err == nil {
		data, note, candidates, err = toUTF8(data, page)
	}
	if err != nil {
		return Text{}, workload.Errorf(workload.Invalid, "%s %w", name, err)
	}
	if !bytes.ContainsRune(data, '\n') && bytes.ContainsRune(data, '\r') {
		data = bytes.ReplaceAll(data, []byte("\r"), []byte("\n"))
	}
	return Text{Body: string(data), Note: note, PossibleEncodings: candidates}, nil
}

// unpack returns the single file in a gzip or zip archive, as some publishers send nothing else. It refuses
// formats that cannot be read.
func unpack(data []byte) ([]byte, error) {
	switch {
	case bytes.HasPrefix(data, []byte("\x1f\x8b")):
		r, err := gzip.NewReader(bytes.NewReader(data))
		if err != nil {
			return nil, fmt.Errorf("is a broken gzip file: %w", err)
		}
		return ReadLimited(r, MaxFileBytes)
	case bytes.HasPrefix(data, []byte(zipMagic)):
		if isWorkbook(data) {
			return data, nil
		}
		r, err := openZip(string(data))
		if err != nil {
			return nil, fmt.Errorf("is a broken zip file: %w", err)
		}
		for part, what := range map[string]string{"xl/workbook.bin": "a binary Excel workbook", "content.xml": "a sheet of LibreOffice"} {
			if _, err := r.Open(part); err == nil {
				return nil, fmt.Errorf("is %s: save it as .xlsx, or the sheet as CSV (UTF-8)", what)
			}
		}
		if len(r.File) != 1 {
			return nil, fmt.Errorf("is a zip file with %d files: unpack it, and name one", len(r.File))
		}
		f, err := r.File[0].Open()
		if err != nil {
			return nil, err
		}
		defer f.Close()
		return ReadLimited(f, MaxFileBytes)
	case bytes.HasPrefix(data, []byte("\xd0\xcf\x11\xe0")):
		return nil, errors.New("is an old Excel workbook, or one with a password: save it as .xlsx without one, or the sheet as CSV (UTF-8)")
	case bytes.HasPrefix(data, []byte("%PDF")):
		return nil, errors.New("is a PDF: ask its publisher for CSV, JSON or XML")
	}
	return data, nil
}

// toUTF8 converts from the encodings that spreadsheets save. A wrong guess cannot change prices and times,
// which are ASCII. It can change names, so candidates lists the code pages if several fit.
func toUTF8(data []byte, page *codePage) (out []byte, note, candidates string, err error) {
	var from encoding.Encoding
	switch even, odd := countZeroBytes(data); {
	case bytes.HasPrefix(data, []byte("\xff\xfe")), bytes.HasPrefix(data, []byte("\xfe\xff")):
		from = unicode.UTF16(unicode.LittleEndian, unicode.ExpectBOM)
	case odd > 0 && even == 0:
		from = unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)
	case even > 0 && odd == 0:
		from = unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)
	case even > 0:
		return nil, "", "", errors.New("is no text")
	case utf8.Valid(data):
		return bytes.TrimPrefix(data, []byte("\xef\xbb\xbf")), "", "", nil
	default:
		if page == nil {
			if repaired, is := repairStrayBytes(data); is {
				return repaired, "single letters are read as Windows-1252", "", nil
			}
			page, candidates = detectCodePage(data)
		}
		from, note = page.encoding, "letters are read as "+page.displayName()
	}
	out, err = from.NewDecoder().Bytes(data)
	return bytes.TrimPrefix(out, []byte("\xef\xbb\xbf")), note, candidates, err
}

// countZeroBytes counts the zero bytes at even and at odd offsets of the first kilobyte.
func countZeroBytes(data []byte) (even, odd int) {
	for i, b := range data[:min(len(data), 1024)] {
		switch {
		case b != 0:
		case i%2 == 0:
			even++
		default:
			odd++
		}
	}
	return even, odd
}
