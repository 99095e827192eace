package tabular

import (
	"encoding/xml"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// marketDocument holds the needed parts of ENTSO-E's response with prices.
type marketDocument struct {
	XMLName xml.Name
	Series  []struct {
		Currency string `xml:"currency_Unit.name"`
		Measure  string `xml:"price_Measure_Unit.name"`
		Area     string `xml:"in_Domain.mRID"`
		Auction  string `xml:"auction.type"`
		Contract string `xml:"contract_MarketAgreement.type"`
		Sequence string `xml:"classificationSequence_AttributeInstanceComponent.position"`
		Curve    string `xml:"curveType"`
		Periods  []struct {
			Start      string `xml:"timeInterval>start"`
			End        string `xml:"timeInterval>end"`
			Resolution string `xml:"resolution"`
			Points     []struct {
				Position int    `xml:"position"`
				Price    string `xml:"price.amount"`
			} `xml:"Point"`
		} `xml:"Period"`
	} `xml:"TimeSeries"`
	Reason []struct {
		Text string `xml:"text"`
	} `xml:"Reason"`
}

// readXML reads a document as a table. ENTSO-E and Green Button have their own rules. In any other document,
// the repeated elements are the rows.
func readXML(name, text, column string) (*Table, error) {
	root, err := parseXML(text)
	if err != nil {
		return nil, workload.Errorf(workload.Invalid, "%s: not XML: %w", name, err).Hint("ask its publisher for CSV or JSON")
	}
	switch {
	case strings.HasSuffix(root.name, "_MarketDocument"):
		return readMarketDocument(name, text)
	case root.findFirst("IntervalReading") != nil:
		return readGreenButton(name, root)
	}
	return readXMLRecords(name, root, column)
}

// readMarketDocument reads the prices in ENTSO-E's Publication_MarketDocument. With curve type A03, an interval
// that the document omits has the same price as the one before it.
func readMarketDocument(name, text string) (*Table, error) {
	var doc marketDocument
	if err := newXMLDecoder(text).Decode(&doc); err != nil {
		return nil, workload.Errorf(workload.Invalid, "%s: not XML: %w", name, err).Hint("ask its publisher for CSV or JSON")
	}
	if len(doc.Reason) > 0 {
		return nil, workload.Errorf(workload.Invalid, "%s: the publisher returned an error: %s", name, strings.TrimSpace(doc.Reason[0].Text))
	}
	if doc.XMLName.Local != "Publication_MarketDocument" {
		return nil, workload.Errorf(workload.Invalid, "%s: XML with the root %q is not supported", name, doc.XMLName.Local).Hint("ask its publisher for CSV or JSON; from ENTSO-E, request prices, document type A44")
	}
	t := &Table{Name: name, Columns: []string{"time", "price", "sequence", "contract", "auction", "area", "resolution", "unit"}, machineWritten: true, Unordered: true}
	var b budget
	for _, s := range doc.Series {
		unit := s.Currency + "/" + s.Measure
		labelBytes := len(s.Sequence) + len(s.Contract) + len(s.Auction) + len(s.Area) + len(unit)
		for _, p := range s.Periods {
			start, end, step, err := parsePeriod(p.Start, p.End, p.Resolution)
			if err != nil {
				return nil, workload.Errorf(workload.Invalid, "%s: %w", name, err)
			}
			last := max(int(end.Sub(start)/step), 0)
			if err := b.spend(last, last*len(t.Columns), last*(labelBytes+len(p.Resolution))); err != nil {
				return nil, t.limitError(err)
			}
			next, price := 1, ""
			add := func(position int, price string) {
				at := start.Add(time.Duration(position-1) * step)
				t.Rows = append(t.Rows, []string{at.Format(time.RFC3339), price, s.Sequence, s.Contract, s.Auction, s.Area, p.Resolution, unit})
			}
			for _, point := range p.Points {
				if point.Position < next || point.Position > last {
					return nil, workload.Errorf(workload.Invalid, "%s: position %d of the period from %s is out of order or out of range", name, point.Position, p.Start)
				}
				for ; s.Curve == "A03" && price != "" && next < point.Position; next++ {
					add(next, price)
				}
				next, price = point.Position+1, clipName(strings.TrimSpace(point.Price))
				add(point.Position, price)
			}
			for ; s.Curve == "A03" && price != "" && next <= last; next++ {
				add(next, price)
			}
		}
	}
	return t, nil
}

// parsePeriod reads the start and end of a period, and the step between its positions.
func parsePeriod(from, to, resolution string) (start, end time.Time, step time.Duration, err error) {
	for _, t := range []struct {
		text string
		into *time.Time
	}{{from, &start}, {to, &end}} {
		if *t.into, err = time.Parse("2006-01-02T15:04Z07:00", strings.TrimSpace(t.text)); err != nil {
			if *t.into, err = time.Parse(time.RFC3339, strings.TrimSpace(t.text)); err != nil {
				return start, end, 0, err
			}
		}
	}
	unit, minutes := strings.TrimPrefix(strings.TrimSpace(resolution), "PT"), 1
	if rest, hours := strings.CutSuffix(unit, "H"); hours {
		unit, minutes = rest, 60
	}
	n, err := strconv.Atoi(strings.TrimSuffix(unit, "M"))
	if err != nil || n < 1 || n > 1440 || !strings.HasPrefix(strings.TrimSpace(resolution), "PT") {
		return start, end, 0, fmt.Errorf("resolution %q is not read", resolution)
	}
	return start, end, time.Duration(n*minutes) * time.Minute, nil
}
