package tabular

import (
	"archive/zip"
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

// MaxFile bounds what is read of a file or an answer, in bytes, also unpacked.
const MaxFileBytes = 64 << 20

var ErrTooLong = fmt.Errorf("is longer than %d MiB: take a shorter span, or fewer columns", MaxFileBytes>>20)

// readAll reads to the end, and fails where io.LimitReader would quietly cut.
func ReadLimited(r io.Reader, limit int64) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, limit+1))
	if err == nil && int64(len(data)) > limit {
		err = ErrTooLong
	}
	return data, err
}

// text is what a file says, in UTF-8 and with plain ends of lines; a workbook stays as
// it is.
type Text struct {
	Body              string
	Note              string // a choice that the file left open
	PossibleEncodings string // the code pages that its letters may be in, where it may be several
	Growing           bool   // somebody may be writing its last line
}

// isWorkbook reports whether the text is an Excel file.
func (t Text) IsWorkbook() bool { return strings.HasPrefix(t.Body, zipStart) }

// textOf reads a file, whatever program saved or packed it.
func Decode(name string, data []byte) (Text, error) { return DecodeAs(name, data, "") }

// textInPage reads a file whose letters are in a code page; nil: as it looks.
func DecodeAs(name string, data []byte, encoding string) (Text, error) {
	letters := pageOf(encoding)
	if encoding != "" && letters == nil {
		return Text{}, workload.Errorf(workload.Invalid, "encoding: %q is not known", encoding).Hint("one of %s", strings.Join(pageNames(), ", "))
	}
	data, err := unpack(data)
	note, doubt := "", ""
	if err == nil && isWorkbook(data) {
		return Text{Body: string(data)}, nil
	}
	if err == nil {
		data, note, doubt, err = inUTF8(data, letters)
	}
	if err != nil {
		return Text{}, workload.Errorf(workload.Invalid, "%s %w", name, err)
	}
	if !bytes.ContainsRune(data, '\n') && bytes.ContainsRune(data, '\r') {
		data = bytes.ReplaceAll(data, []byte("\r"), []byte("\n"))
	}
	return Text{Body: string(data), Note: note, PossibleEncodings: doubt}, nil
}

// unpack takes the one file out of an archive: some publishers send nothing else.
func unpack(data []byte) ([]byte, error) {
	switch {
	case bytes.HasPrefix(data, []byte("\x1f\x8b")):
		r, err := gzip.NewReader(bytes.NewReader(data))
		if err != nil {
			return nil, fmt.Errorf("is a broken gzip file: %w", err)
		}
		return ReadLimited(r, MaxFileBytes)
	case bytes.HasPrefix(data, []byte(zipStart)):
		if isWorkbook(data) {
			return data, nil
		}
		r, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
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

// inUTF8 reads the encodings that spreadsheets save. Prices and times are in ASCII, so that
// a wrong guess cannot change them; names can be wrong, and doubt says so.
func inUTF8(data []byte, letters *codePage) (out []byte, note, doubt string, err error) {
	var from encoding.Encoding
	switch even, odd := zeros(data); {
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
		if letters == nil {
			if mended, is := strayBytes(data); is {
				return mended, "single letters are read as Windows-1252", "", nil
			}
			letters, doubt = lettersOf(data)
		}
		from, note = letters.of, "letters are read as "+letters.title()
	}
	out, err = from.NewDecoder().Bytes(data)
	return bytes.TrimPrefix(out, []byte("\xef\xbb\xbf")), note, doubt, err
}

// zeros counts the bytes of value 0 at the beginning, by their place.
func zeros(data []byte) (even, odd int) {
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
