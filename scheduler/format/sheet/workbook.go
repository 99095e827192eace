package sheet

import (
	"archive/zip"
	"encoding/xml"
	"fmt"
	"io"
	"strings"
)

// These are the parts of a workbook that ECMA-376 requires. Style 1 is bold.
const (
	xmlHead      = `<?xml version="1.0" encoding="UTF-8" standalone="yes"?>` + "\n"
	spreadsheet  = "http://schemas.openxmlformats.org/spreadsheetml/2006/main"
	relations    = "http://schemas.openxmlformats.org/package/2006/relationships"
	officeLinks  = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
	contentTypes = xmlHead + `<Types xmlns="http://schemas.openxmlformats.org/package/2006/content-types">` +
		`<Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/>` +
		`<Override PartName="/xl/workbook.xml" ContentType="application/vnd.openxmlformats-officedocument.spreadsheetml.sheet.main+xml"/>` +
		`<Override PartName="/xl/styles.xml" ContentType="application/vnd.openxmlformats-officedocument.spreadsheetml.styles+xml"/>%s</Types>`
	sheetType  = `<Override PartName="/xl/worksheets/sheet%d.xml" ContentType="application/vnd.openxmlformats-officedocument.spreadsheetml.worksheet+xml"/>`
	sheetLink  = `<Relationship Id="rId%[1]d" Type="` + officeLinks + `/worksheet" Target="worksheets/sheet%[1]d.xml"/>`
	rootLinks  = xmlHead + `<Relationships xmlns="` + relations + `"><Relationship Id="rId1" Type="` + officeLinks + `/officeDocument" Target="xl/workbook.xml"/></Relationships>`
	bookLinks  = xmlHead + `<Relationships xmlns="` + relations + `">%s<Relationship Id="styles" Type="` + officeLinks + `/styles" Target="styles.xml"/></Relationships>`
	bookSheets = xmlHead + `<workbook xmlns="` + spreadsheet + `" xmlns:r="` + officeLinks + `"><sheets>%s</sheets></workbook>`
	bookStyles = xmlHead + `<styleSheet xmlns="` + spreadsheet + `"><fonts count="2"><font/><font><b/></font></fonts>` +
		`<fills count="2"><fill><patternFill patternType="none"/></fill><fill><patternFill patternType="gray125"/></fill></fills><borders count="1"><border/></borders>` +
		`<cellStyleXfs count="1"><xf/></cellStyleXfs><cellXfs count="2"><xf xfId="0"/><xf xfId="0" fontId="1" applyFont="1"/></cellXfs></styleSheet>`
)

// Sheet is one table of a workbook. Its name has only letters and spaces. Heads counts its header
// rows.
type Sheet struct {
	Name  string
	Rows  [][]Cell
	Heads int
}

// WriteWorkbook writes rows as an Excel workbook. bold is the number of header rows.
func WriteWorkbook(out io.Writer, rows [][]Cell, bold int) error {
	return WriteSheets(out, Sheet{"sluice", rows, bold})
}

// WriteSheets writes an Excel workbook.
func WriteSheets(out io.Writer, sheets ...Sheet) error {
	var types, links, names []byte
	for i, s := range sheets {
		types, links = fmt.Appendf(types, sheetType, i+1), fmt.Appendf(links, sheetLink, i+1)
		names = fmt.Appendf(names, `<sheet name="%s" sheetId="%d" r:id="rId%[2]d"/>`, s.Name, i+1)
	}
	z := zip.NewWriter(out)
	for _, part := range []struct{ name, text string }{
		{"[Content_Types].xml", fmt.Sprintf(contentTypes, types)}, {"_rels/.rels", rootLinks}, {"xl/workbook.xml", fmt.Sprintf(bookSheets, names)},
		{"xl/_rels/workbook.xml.rels", fmt.Sprintf(bookLinks, links)}, {"xl/styles.xml", bookStyles},
	} {
		w, err := z.Create(part.name)
		if err != nil {
			return err
		}
		if _, err := io.WriteString(w, part.text); err != nil {
			return err
		}
	}
	for i, s := range sheets {
		w, err := z.Create(fmt.Sprintf("xl/worksheets/sheet%d.xml", i+1))
		if err != nil {
			return err
		}
		if err := writeSheet(w, s.Rows, s.Heads); err != nil {
			return err
		}
	}
	return z.Close()
}

func writeSheet(w io.Writer, rows [][]Cell, bold int) error {
	var b strings.Builder
	b.WriteString(xmlHead + `<worksheet xmlns="` + spreadsheet + `"><sheetData>`)
	for i, row := range rows {
		fmt.Fprintf(&b, `<row r="%d">`, i+1)
		for _, f := range row {
			style := ""
			if i < bold {
				style = ` s="1"`
			}
			if f.Number && f.Text != "" {
				b.WriteString("<c" + style + "><v>" + f.Text + "</v></c>")
				continue
			}
			b.WriteString("<c" + style + ` t="inlineStr"><is><t xml:space="preserve">`)
			if err := xml.EscapeText(&b, []byte(f.Text)); err != nil {
				return err
			}
			b.WriteString("</t></is></c>")
		}
		b.WriteString("</row>")
		if b.Len() > 1<<16 {
			if _, err := io.WriteString(w, b.String()); err != nil {
				return err
			}
			b.Reset()
		}
	}
	b.WriteString("</sheetData></worksheet>")
	_, err := io.WriteString(w, b.String())
	return err
}
