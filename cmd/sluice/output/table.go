package output

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
)

// Cell is one cell of a table.
type Cell struct {
	Text   string
	Right  bool
	Colour Colour
	Minor  bool // Minor, in the first row, lets a narrow terminal leave out the column.
}

// NumberRow returns a table row with a name and right-aligned numbers.
func NumberRow(colour Colour, name string, numbers ...string) []Cell {
	row := []Cell{{Text: cli.Clean(name), Colour: colour}}
	for _, n := range numbers {
		row = append(row, Cell{Text: cli.Clean(n), Right: true, Colour: colour})
	}
	return row
}

// Table prints rows in aligned columns, two spaces apart. A pipe, a file and -o wide get one line
// for each row. For a terminal that is too narrow, Table takes these steps until the table fits:
// it wraps the bold headers, leaves out minor columns, wraps text, and splits the table in two.
func (p *Printer) Table(rows [][]Cell) {
	t := measure(rows)
	parts := [][]tableColumn{t.columns}
	if limit := p.lineWidth(p.OutTTY); limit > 0 && p.View.Format != "wide" && span(t.columns) > limit {
		parts = t.fit(limit)
	}
	var b strings.Builder
	for i, columns := range parts {
		if i > 0 {
			b.WriteByte('\n')
		}
		t.write(&b, columns, p.Painter(p.OutTTY))
	}
	fmt.Fprint(p.Out, b.String())
}

const columnGap = 2

type table struct {
	rows    [][]Cell
	headed  bool
	columns []tableColumn
}

type tableColumn struct {
	index int
	width int
	body  int // body is the width of the widest cell below the header.
	first Cell
}

func measure(rows [][]Cell) table {
	t := table{rows: rows, headed: len(rows) > 0 && len(rows[0]) > 0 && rows[0][0].Colour == Bold}
	for n, row := range rows {
		for i, cell := range row {
			if i == len(t.columns) {
				t.columns = append(t.columns, tableColumn{index: i, first: cell})
			}
			c := &t.columns[i]
			c.width = max(c.width, textWidth(cell.Text))
			if n > 0 || !t.headed {
				c.body = max(c.body, textWidth(cell.Text))
			}
		}
	}
	return t
}

func span(columns []tableColumn) int {
	total := -columnGap
	for _, c := range columns {
		total += c.width + columnGap
	}
	return total
}

// fit returns the columns of the one or more tables that fit the limit.
func (t table) fit(limit int) [][]tableColumn {
	columns := slices.Clone(t.columns)
	for i := len(columns) - 1; i >= 0 && span(narrow(columns, limit, t.withHeaderWrapped)) > limit; i-- {
		if columns[i].first.Minor {
			columns = slices.Delete(columns, i, i+1)
		}
	}
	squeeze := func(columns []tableColumn) []tableColumn {
		headers := narrow(columns, limit, t.withHeaderWrapped)
		if text := narrow(columns, limit, t.withTextWrapped); span(headers) > limit && span(text) <= limit {
			return text
		}
		return narrow(headers, limit, t.withTextWrapped)
	}
	keys := keyColumns(columns, limit)
	var parts [][]tableColumn
	part := slices.Clone(keys)
	for _, c := range columns[len(keys):] {
		if len(part) > len(keys) && span(squeeze(append(part, c))) > limit {
			parts, part = append(parts, squeeze(part)), slices.Clone(keys)
		}
		part = append(part, c)
	}
	return append(parts, squeeze(part))
}

// keyColumns returns the first columns, which name a row. Each part of a split table repeats them.
func keyColumns(columns []tableColumn, limit int) []tableColumn {
	n := min(1, len(columns))
	for n < len(columns) && !columns[n].first.Right && span(columns[:n+1]) <= limit/3 {
		n++
	}
	return columns[:n]
}

// narrow returns columns that fit the limit, as far as the least width of each allows. The column
// with the most to spare gives way first.
func narrow(columns []tableColumn, limit int, least func(tableColumn) int) []tableColumn {
	columns = slices.Clone(columns)
	if span(columns) <= limit {
		return columns
	}
	spare := make([]int, len(columns))
	for i, c := range columns {
		spare[i] = c.width - least(c)
	}
	for over := span(columns) - limit; over > 0 && slices.Max(spare) > 0; {
		i := slices.Index(spare, slices.Max(spare))
		cut := min(spare[i], over)
		columns[i].width -= cut
		spare[i], over = 0, over-cut
	}
	return columns
}

// withHeaderWrapped returns a column's width if its header may take two lines.
func (t table) withHeaderWrapped(c tableColumn) int {
	if !t.headed {
		return c.width
	}
	least := max(c.body, longestWord(c.first.Text))
	for len(wrap(c.first.Text, least)) > 2 {
		least++
	}
	return least
}

// withTextWrapped returns a column's width if all its cells may take several lines.
func (t table) withTextWrapped(c tableColumn) int {
	if c.first.Right || c.width <= narrowestText {
		return c.width
	}
	least := narrowestText
	for _, row := range t.rows {
		if c.index < len(row) {
			least = max(least, longestWord(row[c.index].Text))
		}
	}
	return least
}

func longestWord(text string) int {
	longest := 0
	for word := range strings.FieldsSeq(text) {
		longest = max(longest, textWidth(word))
	}
	return longest
}

func (t table) write(b *strings.Builder, columns []tableColumn, colours Painter) {
	texts := make([][]string, len(columns))
	for _, row := range t.rows {
		height := 1
		for i, c := range columns {
			texts[i] = nil
			if c.index < len(row) {
				texts[i] = wrap(row[c.index].Text, c.width)
			}
			height = max(height, len(texts[i]))
		}
		for line := range height {
			blanks := 0 // Blanks wait for the text after them, so that no line ends in one.
			for i, c := range columns {
				if line >= len(texts[i]) || texts[i][line] == "" {
					blanks += c.width + columnGap
					continue
				}
				cell, text := row[c.index], texts[i][line]
				pad := max(c.width-textWidth(text), 0)
				if cell.Right {
					blanks, pad = blanks+pad, 0
				}
				b.WriteString(strings.Repeat(" ", blanks) + colours.Paint(cell.Colour, text))
				blanks = pad + columnGap
			}
			b.WriteByte('\n')
		}
	}
}
