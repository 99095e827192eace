package export

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/text/encoding/charmap"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// datevColumns returns the 125 columns of a Buchungsstapel in version 13. DATEV reads them by position.
func datevColumns() []string {
	pairs := func(name string, n int) (out string) {
		for i := 1; i <= n; i++ {
			out += fmt.Sprintf("%[1]s - Art %[2]d;%[1]s - Inhalt %[2]d;", name, i)
		}
		return out
	}
	return strings.Split("Umsatz (ohne Soll/Haben-Kz);Soll/Haben-Kennzeichen;WKZ Umsatz;Kurs;Basis-Umsatz;WKZ Basis-Umsatz;Konto;Gegenkonto (ohne BU-Schlüssel);BU-Schlüssel;Belegdatum;"+
		"Belegfeld 1;Belegfeld 2;Skonto;Buchungstext;Postensperre;Diverse Adressnummer;Geschäftspartnerbank;Sachverhalt;Zinssperre;Beleglink;"+pairs("Beleginfo", 8)+
		"KOST1 - Kostenstelle;KOST2 - Kostenstelle;Kost-Menge;EU-Land u. UStID;EU-Steuersatz;Abw. Versteuerungsart;Sachverhalt L+L;Funktionsergänzung L+L;"+
		"BU 49 Hauptfunktionstyp;BU 49 Hauptfunktionsnummer;BU 49 Funktionsergänzung;"+pairs("Zusatzinformation", 20)+
		"Stück;Gewicht;Zahlweise;Forderungsart;Veranlagungsjahr;Zugeordnete Fälligkeit;Skontotyp;Auftragsnummer;Buchungstyp;USt-Schlüssel (Anzahlungen);EU-Land (Anzahlungen);"+
		"Sachverhalt L+L (Anzahlungen);EU-Steuersatz (Anzahlungen);Erlöskonto (Anzahlungen);Herkunft-Kz;Buchungs GUID;KOST-Datum;SEPA-Mandatsreferenz;Skontosperre;Gesellschaftername;"+
		"Beteiligtennummer;Identifikationsnummer;Zeichnernummer;Postensperre bis;Bezeichnung SoBil-Sachverhalt;Kennzeichen SoBil-Buchung;Festschreibung;Leistungsdatum;"+
		"Datum Zuord. Steuerperiode;Fälligkeit;Generalumkehr (GU);Steuersatz;Land;Abrechnungsreferenz;BVV-Position;EU-Land u. UStID (Ursprung);EU-Steuersatz (Ursprung);Abw. Skontokonto", ";")
}

// Datev writes books that are grouped by JournalBy as a batch of bookings (EXTF), each against the
// clearing account. An Invalid error names the missing option.
func Datev(m *sluicev1.Books, d *sluicev1.Datev, now time.Time) ([]byte, error) {
	digits, rate, err := checkDatev(d, m.GetCurrency())
	if err != nil {
		return nil, err
	}
	year, err := fiscalYear(m, time.Month(max(d.GetFirstMonth(), 1)))
	if err != nil {
		return nil, err
	}
	lines, err := journal(m, d.GetAccounts(), true)
	if err != nil {
		return nil, err
	}
	const day = "20060102"
	columns := datevColumns()
	out := fmt.Sprintf(`"EXTF";700;21;"Buchungsstapel";13;%s000;;"RE";"Sluice";"";%d;%d;%s;%d;%s;%s;"Sluice %s";"";1;0;0;"EUR";;"";;;"";;;"";""`+"\r\n%s\r\n",
		now.UTC().Format(day+"150405"), d.GetConsultant(), d.GetClient(), year.Format(day), digits, formatDay(m.GetFrom(), day), formatDay(m.GetTo(), day), formatDay(m.GetFrom(), "2006-01"), strings.Join(columns, ";"))
	text := []byte(out)
	for _, l := range lines {
		if l.key == "clearing" {
			continue
		}
		side := `"S"`
		if l.amount < 0 {
			side = `"H"`
		}
		row := make([]string, len(columns))
		copy(row, []string{comma(hundredths(max(l.amount, -l.amount))), side, quoted(m.GetCurrency(), 3), rate, "", "", l.account, d.GetAccounts()["clearing"], "", formatDay(l.date, "0201"),
			quoted(voucher(l.number), 36), "", "", quoted(l.text, 60)})
		row[slices.Index(columns, "Festschreibung")] = "0"
		text = append(append(text, strings.Join(row, ";")...), "\r\n"...)
	}
	file := make([]byte, 0, len(text))
	for _, r := range string(text) {
		c, fits := charmap.Windows1252.EncodeRune(r)
		if !fits {
			c = '?'
		}
		file = append(file, c)
	}
	return file, nil
}

// checkDatev returns the length of the accounts' numbers, and the exchange rate as DATEV wants it.
func checkDatev(d *sluicev1.Datev, currency string) (digits int, rate string, err error) {
	wrong := func(text, next string) (int, string, error) {
		return 0, "", workload.Errorf(workload.Invalid, "%s", text).Hint("%s", next)
	}
	switch {
	case d.GetConsultant() < 1001 || d.GetConsultant() > 9_999_999:
		return wrong("DATEV needs the consultant's number, from 1001 to 9999999", "--consultant NUMBER (Beraternummer)")
	case d.GetClient() < 1 || d.GetClient() > 99_999:
		return wrong("DATEV needs the client's number, from 1 to 99999", "--client NUMBER (Mandantennummer)")
	case d.GetFirstMonth() < 0 || d.GetFirstMonth() > 12:
		return wrong("a fiscal year begins in a month from 1 to 12", "--first-month 7")
	case d.GetAccounts()["clearing"] == "":
		return wrong("which account takes clearing?", "--account clearing=CODE")
	}
	digits = 8
	for _, key := range AccountKeys() {
		if a := d.GetAccounts()[key]; a != "" {
			if len(a) > 9 || strings.Trim(a, "0123456789") != "" {
				return wrong(fmt.Sprintf("the account %q for %s is no number of DATEV", a, key), "--account "+key+"=4240, or the number in your chart")
			}
			digits = max(4, min(digits, len(a))) // Personal accounts have one more digit.
		}
	}
	if currency == "EUR" {
		return digits, "", nil
	}
	micro, err := workload.ParseMicro(d.GetRate())
	if err != nil || micro <= 0 {
		return wrong("the books are in "+currency+", and DATEV counts in EUR", "--rate 1.08, with the "+currency+" that 1 EUR costs")
	}
	return digits, comma(workload.Decimal(micro, 6)), nil
}

// fiscalYear returns the start of the fiscal year. All days must lie in it, because a booking's date has no year.
func fiscalYear(m *sluicev1.Books, first time.Month) (time.Time, error) {
	from, err := time.Parse(time.DateOnly, m.GetFrom())
	if err != nil {
		return from, fmt.Errorf("the server's day %q: %w", m.GetFrom(), err)
	}
	year := time.Date(from.Year(), first, 1, 0, 0, 0, 0, time.UTC)
	if year.After(from) {
		year = year.AddDate(-1, 0, 0)
	}
	if end := min(year.AddDate(1, 0, -1).Format(time.DateOnly), from.Format("2006")+"-12-31"); m.GetTo() > end {
		return year, workload.Errorf(workload.Invalid, "a DATEV batch must stay within one fiscal year, which ends on %s", end).Hint("--to %s, and another file for the rest", end)
	}
	return year, nil
}

func comma(number string) string { return strings.Replace(number, ".", ",", 1) }

// quoted quotes a text field and cuts it to a maximum number of characters.
func quoted(text string, most int) string {
	letters := []rune(strings.Join(strings.Fields(text), " "))
	return `"` + strings.ReplaceAll(string(letters[:min(len(letters), most)]), `"`, `""`) + `"`
}

// voucher replaces the characters that DATEV forbids in a voucher number.
func voucher(number string) string {
	return strings.Map(func(r rune) rune {
		if (r >= '0' && r <= '9') || (r >= 'a' && r <= 'z') || (r >= 'A' && r <= 'Z') {
			return r
		}
		return '-'
	}, number)
}
