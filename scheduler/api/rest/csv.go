package rest

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/books/sheet"
	"github.com/sluice-project/sluice/workload"
)

const (
	formatParameter = "format"
	tableParameter  = "table"
	// summaryTable is the answer itself as one row, without its lists.
	summaryTable = "summary"
	// powerHistory lays the series of a Power, which run side by side, out as rows.
	powerHistory = "history"
)

// mainTables are the default tables of answers whose first list is not their subject.
var mainTables = map[protoreflect.Name]string{"Status": summaryTable, "Job": summaryTable, "Timeline": "devices.intervals", "FleetPast": "lanes"}

// tablesOf names the tables of an answer, the default first: each list of messages, and each
// such list within these.
func tablesOf(d protoreflect.MessageDescriptor) []string {
	var names []string
	for _, list := range listsOf(d) {
		names = append(names, string(list.Name()))
		for _, inner := range listsOf(list.Message()) {
			names = append(names, string(list.Name())+"."+string(inner.Name()))
		}
	}
	if d.Name() == "Power" {
		names = append(names, powerHistory)
	}
	names = append(names, summaryTable)
	if at := slices.Index(names, mainTables[d.Name()]); at > 0 {
		names = slices.Concat(names[at:at+1], names[:at], names[at+1:])
	}
	return names
}

func listsOf(d protoreflect.MessageDescriptor) (lists []protoreflect.FieldDescriptor) {
	for i := range d.Fields().Len() {
		if f := d.Fields().Get(i); f.IsList() && f.Message() != nil {
			lists = append(lists, f)
		}
	}
	return lists
}

// serveCSV answers a call with one of its tables.
func (h *Handler) serveCSV(w http.ResponseWriter, r *http.Request, e endpoint, inPath map[string]string) error {
	q := r.URL.Query()
	table := cmp.Or(q.Get(tableParameter), tablesOf(e.method.Output())[0])
	req, err := e.request(r, inPath)
	if err != nil {
		return err
	}
	m, err := newMessage(e.method.Output())
	if err != nil {
		return err
	}
	if err := h.loop.conn.Invoke(behind(r), fmt.Sprintf("/%s/%s", e.method.Parent().FullName(), e.method.Name()), req, m); err != nil {
		return err
	}
	currency := h.o.Core.View().Policy.Cluster().Currency
	if told, ok := m.(interface{ GetCurrency() string }); ok {
		currency = cmp.Or(told.GetCurrency(), currency)
	}
	if paged, ok := m.(interface{ GetNext() string }); ok && paged.GetNext() != "" {
		for _, name := range []string{"after", "page"} {
			if slices.Contains(e.names(), name) {
				q.Set(name, paged.GetNext())
				w.Header().Set("Link", `<?`+q.Encode()+`>; rel="next"`)
			}
		}
	}
	writeCSV(w, table, tabulate(m, table, currency))
	return nil
}

func writeCSV(w http.ResponseWriter, table string, rows [][]sheet.Cell) {
	w.Header().Set("Content-Type", "text/csv; charset=utf-8")
	w.Header().Set("Content-Disposition", `inline; filename="sluice-`+table+`.csv"`)
	_ = sheet.WriteCSV(w, rows) // the reader has gone
}

// tabulate lays a table of an answer out in cells, the heads first.
func tabulate(answer proto.Message, table, currency string) [][]sheet.Cell {
	if power, ok := answer.(*sluicev1.Power); ok && table == powerHistory {
		return powerRows(power)
	}
	// A line holds a message for each part of the table's name: a device, and an interval of it.
	m := answer.ProtoReflect()
	lines, levels := [][]protoreflect.Message{{m}}, []protoreflect.MessageDescriptor{m.Descriptor()}
	var prefixes []string
	if table == summaryTable {
		prefixes = []string{""}
	} else {
		for name := range strings.SplitSeq(table, ".") {
			f := levels[len(levels)-1].Fields().ByName(protoreflect.Name(name))
			lines, levels, prefixes = descend(lines, f), append(levels, f.Message()), append(prefixes, name+".")
		}
		prefixes[len(prefixes)-1] = ""
	}
	l := layout{currency: strings.ToLower(currency)}
	if by, ok := answer.(interface{ GetBy() []string }); ok {
		l.keys = by.GetBy()
	}
	rows := make([][]sheet.Cell, len(lines)+1)
	first := len(levels) - len(prefixes)
	for i, prefix := range prefixes {
		messages := make([]protoreflect.Message, len(lines))
		for n, line := range lines {
			messages[n] = line[first+i]
		}
		l.addColumns(rows, prefix, levels[first+i], messages)
	}
	return rows
}

// descend replaces each line by one for every element of a list of its last message.
func descend(lines [][]protoreflect.Message, f protoreflect.FieldDescriptor) (longer [][]protoreflect.Message) {
	for _, line := range lines {
		list := line[len(line)-1].Get(f).List()
		for i := range list.Len() {
			longer = append(longer, append(slices.Clip(line), list.Get(i).Message()))
		}
	}
	return longer
}

// layout turns fields into columns.
type layout struct {
	currency string
	keys     []string                // of the books' rows, in the order that was asked for
	within   []protoreflect.FullName // messages on the way here
}

// addColumns appends the fields of messages to rows, whose first holds the heads. A message
// within gives columns of its own, which are empty where it is null.
func (l layout) addColumns(rows [][]sheet.Cell, prefix string, d protoreflect.MessageDescriptor, messages []protoreflect.Message) {
	if slices.Contains(l.within, d.FullName()) {
		return
	}
	l.within = append(slices.Clip(l.within), d.FullName())
	column := func(head string, cell func(protoreflect.Message) sheet.Cell) {
		rows[0] = append(rows[0], sheet.Cell{Text: head})
		for i, m := range messages {
			var c sheet.Cell
			if m.IsValid() {
				c = cell(m)
			}
			rows[i+1] = append(rows[i+1], c)
		}
	}
	for i := range d.Fields().Len() {
		f := d.Fields().Get(i)
		name, u := string(f.Name()), unitOf(f)
		switch {
		case f.IsMap() && f.MapKey().Kind() == protoreflect.StringKind && f.MapValue().Message() == nil:
			keys, head := l.keysOf(f, messages), prefix+name+"."
			if name == "keys" {
				head = prefix
			}
			for _, key := range keys {
				column(head+key, func(m protoreflect.Message) sheet.Cell {
					if v := m.Get(f).Map().Get(protoreflect.ValueOfString(key).MapKey()); v.IsValid() {
						return u.cell(v)
					}
					return sheet.Cell{}
				})
			}
		case f.Message() != nil && f.Cardinality() == protoreflect.Repeated: // a table of its own
		case f.Message() != nil:
			inner := make([]protoreflect.Message, len(messages))
			for n, m := range messages {
				inner[n] = m.Get(f).Message()
			}
			l.addColumns(rows, prefix+name+".", f.Message(), inner)
		default:
			column(prefix+strings.Replace(u.head, "CUR", l.currency, 1), func(m protoreflect.Message) sheet.Cell { return u.field(m, f) })
		}
	}
}

// keysOf lists the keys that a map has in any of the messages.
func (l layout) keysOf(f protoreflect.FieldDescriptor, messages []protoreflect.Message) []string {
	if f.Name() == "keys" && l.keys != nil {
		return l.keys
	}
	seen := map[string]bool{}
	for _, m := range messages {
		m.Get(f).Map().Range(func(k protoreflect.MapKey, _ protoreflect.Value) bool {
			seen[k.String()] = true
			return true
		})
	}
	return slices.Sorted(maps.Keys(seen))
}

// field is the cell of a field; the values of a list share one.
func (u unit) field(m protoreflect.Message, f protoreflect.FieldDescriptor) sheet.Cell {
	if f.HasPresence() && !m.Has(f) {
		return sheet.Cell{}
	}
	if !f.IsList() {
		return u.cell(m.Get(f))
	}
	list := m.Get(f).List()
	values := make([]string, list.Len())
	for i := range values {
		values[i] = u.cell(list.Get(i)).Text
	}
	return sheet.Cell{Text: strings.Join(values, "; ")}
}

// cell shows a value. A figure that nobody knows is an empty cell, which sums leave out.
func (u unit) cell(v protoreflect.Value) sheet.Cell {
	switch x := v.Interface().(type) {
	case string:
		return sheet.Cell{Text: x, Number: isDecimal(x)}
	case []byte:
		return sheet.Cell{Text: base64.StdEncoding.EncodeToString(x)}
	case int64:
		switch {
		case x == -1 && !u.signed, x == 0 && u.kind == inInstants:
			return sheet.Cell{}
		case u.kind == inMoney:
			return sheet.Cell{Text: workload.Decimal(x, 6), Number: true}
		case u.kind == inInstants:
			return sheet.Cell{Text: time.UnixMilli(x).UTC().Format(time.DateTime)}
		}
		return sheet.Cell{Text: strconv.FormatInt(x, 10), Number: true}
	}
	return sheet.Cell{Text: v.String(), Number: true}
}

// isDecimal reports text such as a feed's -0.012, which is no formula.
func isDecimal(text string) bool { return sheet.IsNumber(text) && !strings.ContainsAny(text, "+eE") }

func powerRows(p *sluicev1.Power) [][]sheet.Cell {
	rows := [][]sheet.Cell{sheet.Row("at_utc", "site", "hall", "rack", "watts", "cap_w")}
	watts := func(series []int64, i int) sheet.Cell {
		if i >= len(series) {
			return sheet.Cell{}
		}
		return unit{}.cell(protoreflect.ValueOfInt64(series[i]))
	}
	for i, at := range p.GetAtMs() {
		for _, z := range p.GetZones() {
			row := sheet.Row(time.UnixMilli(at).UTC().Format(time.DateTime), z.GetSite(), z.GetHall(), z.GetRack())
			rows = append(rows, append(row, watts(z.GetWatts(), i), watts(z.GetCaps(), i)))
		}
	}
	return rows
}
