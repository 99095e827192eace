// Package places reads an operator's list of miner locations.
package places

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"unicode"

	"github.com/sluice-project/sluice/agent/device/netminer/fleet"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// placeColumns matches the usual column names of a list of miners. The first match counts, so "rack group" and
// "rack slot" come before "rack".
var placeColumns = []struct {
	what string
	name *pattern.Pattern
}{
	{"mac", pattern.New(`\bmac\b`)},
	{"address", pattern.New(`\b(ip|ipv4|ip ?address|address|host|adresse)\b`)},
	{"rack group", pattern.New(`\brack ?group\b`)},
	{"place", pattern.New(`\brack (position|pos|slot|shelf|row|column|col|level|unit|index)\b`)},
	{"hall", pattern.New(`\b(hall|halle|building|container|room|shed|warehouse)\b`)},
	{"rack", pattern.New(`\b(rack|cabinet|regal)\b`)},
	{"place", pattern.New(`\b(place|position|pos|slot|shelf|row|column|col|level|spot|location|bay|unit|platz|fach)\b`)},
	{"index", pattern.New(`^(miner )?index$`)},
}

// Parse reads a table with a row for each miner. The file's name and lines, the line number of each row,
// are used in errors.
func Parse(name string, rows [][]string, lines []int) (fleet.Places, error) {
	p := fleet.Places{ByAddress: map[netip.Addr]workload.Seat{}, ByMAC: map[string]workload.Seat{}}
	top, columns := placeHeader(rows)
	if top < 0 {
		return p, workload.Errorf(workload.Invalid, "%s: no header line with an address or MAC column", name).Hint("write a line such as address,hall,rack,place above the rows")
	}
	resolveColumns(columns)
	p.Files = []fleet.PlacesFile{describeColumns(name, rows[top], columns)}
	seen := map[string]int{}
	for i, row := range rows[top+1:] {
		line := lines[top+1+i]
		at := fmt.Sprintf("%s:%d", name, line)
		texts := map[string][]string{}
		for c, cell := range row {
			if what := columns[c]; what != "" && strings.TrimSpace(cell) != "" {
				texts[what] = append(texts[what], strings.Join(strings.Fields(cell), " "))
			}
		}
		seat := workload.Seat{Hall: workload.HallName(Name(texts["hall"])), Rack: workload.RackName(Name(texts["rack"])), Place: strings.Join(append(texts["place"], texts["index"]...), " / ")}
		if p.Files[0].Doubt == "" {
			p.Files[0].Doubt = lostName(line, texts)
		}
		for _, text := range texts["address"] {
			addr, err := netip.ParseAddr(text)
			if err != nil {
				return p, workload.Errorf(workload.Invalid, "%s: invalid address %q", at, text).Hint("write it as 10.0.3.17, or leave the cell empty for an empty slot")
			}
			if err := placedOnce(seen, addr.Unmap().String(), at, line); err != nil {
				return p, err
			}
			p.ByAddress[addr.Unmap()] = seat
		}
		for _, text := range texts["mac"] {
			mac, ok := parse.MAC(text)
			if !ok {
				return p, workload.Errorf(workload.Invalid, "%s: invalid MAC address %q", at, text).Hint("write it as 02:00:0a:00:03:11")
			}
			if err := placedOnce(seen, mac, at, line); err != nil {
				return p, err
			}
			p.ByMAC[mac] = seat
		}
	}
	return p, nil
}

// resolveColumns settles the columns whose meaning depends on the others. A rack group, as Foreman calls a container,
// is the hall. In a list that has halls too, it is part of the rack's name. An index counts only within a row or
// shelf, because otherwise it may just number the lines.
func resolveColumns(columns map[int]string) {
	meanings := slices.Collect(maps.Values(columns)) // Their order does not matter.
	for c, what := range columns {
		switch {
		case what == "rack group" && slices.Contains(meanings, "hall"):
			columns[c] = "rack"
		case what == "rack group":
			columns[c] = "hall"
		case what == "index" && !slices.Contains(meanings, "place"):
			delete(columns, c)
		}
	}
}

// describeColumns says how each column of a header is read.
func describeColumns(name string, header []string, columns map[int]string) fleet.PlacesFile {
	var read, doubts []string
	titles := map[string][]string{}
	for c, title := range header {
		title = strings.TrimSpace(title)
		what := columns[c]
		if what == "index" {
			what = "place"
		}
		if what != "" {
			read = append(read, title+": "+what)
			titles[what] = append(titles[what], title)
		}
	}
	for _, what := range []string{"hall", "rack"} {
		if len(titles[what]) > 1 {
			doubts = append(doubts, fmt.Sprintf("the columns %s are joined into the %s's name; if only one of them names the %[2]s, rename the rest", strings.Join(titles[what], " and "), what))
		}
	}
	return fleet.PlacesFile{Name: name, Columns: strings.Join(read, ", "), Doubt: strings.Join(doubts, "; ")}
}

// lostName returns a warning if a row has a hall or rack of which no letter fits into a name.
func lostName(line int, texts map[string][]string) string {
	for _, what := range []string{"hall", "rack"} {
		text := strings.Join(texts[what], " ")
		if strings.ContainsFunc(text, unicode.IsLetter) && Name(texts[what]) == "" {
			return fmt.Sprintf("line %d: the %s %q is ignored; name it with Latin letters or digits", line, what, text)
		}
	}
	return ""
}

// placedOnce refuses a miner that the list has in two places.
func placedOnce(seen map[string]int, what, at string, line int) error {
	if before := seen[what]; before > 0 {
		return workload.Errorf(workload.Invalid, "%s: %s is also in line %d", at, what, before).Hint("leave one of the two out")
	}
	seen[what] = line
	return nil
}

// placeHeader finds the header row, which may follow a title.
func placeHeader(rows [][]string) (top int, columns map[int]string) {
	alone := !slices.ContainsFunc(rows, func(row []string) bool { return len(row) > 1 }) // The list has a single column.
	for i, row := range rows {
		columns, found, cells := map[int]string{}, map[string]bool{}, 0
		for c, cell := range row {
			if strings.TrimSpace(cell) != "" {
				cells++
			}
			text := strings.ToLower(strings.Join(strings.Fields(strings.NewReplacer("_", " ", "-", " ").Replace(cell)), " "))
			for _, known := range placeColumns {
				if known.name.MatchString(text) {
					columns[c], found[known.what] = known.what, true
					break
				}
			}
		}
		if (cells > 1 || alone) && (found["address"] || found["mac"]) { // A title has only one cell.
			return i, columns
		}
	}
	return -1, nil
}

// Name normalises the label of a hall or a rack: "Hall 1" becomes hall-1, as in the policy.
func Name(texts []string) string {
	name := strings.Map(func(c rune) rune {
		switch {
		case c >= 'a' && c <= 'z', c >= '0' && c <= '9':
			return c
		}
		return '-'
	}, strings.ToLower(strings.Join(texts, "-")))
	for strings.Contains(name, "--") {
		name = strings.ReplaceAll(name, "--", "-")
	}
	return strings.Trim(name[:min(len(name), 63)], "-")
}
