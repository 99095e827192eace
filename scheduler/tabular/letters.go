package tabular

import (
	"bytes"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/korean"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/traditionalchinese"
)

// codePage is a code page in which spreadsheets of some countries save CSV. Nothing in a file
// tells which it is; the letters do, where they are those that people write.
type codePage struct {
	name string
	also []string // what people and programs call it too
	of   encoding.Encoding
	fits func([]byte) bool // as far as the bytes tell
	// words stand above columns, in lower case.
	words []string
}

var pages = []codePage{
	{"windows-1252", []string{"cp1252", "latin1", "iso-8859-1", "ansi"}, charmap.Windows1252, latin, []string{"währung", "beträge", "gebühr", "montant reçu", "número"}},
	{"windows-1251", []string{"cp1251"}, charmap.Windows1251, cyrillic, []string{"дата", "время", "сумма", "статус", "адрес", "монета", "валюта", "кошел", "выплат"}},
	{"gb18030", []string{"gbk", "gb2312", "cp936"}, simplifiedchinese.GB18030, chinese, []string{"日期", "时间", "金额", "数量", "收益", "状态", "币种", "地址", "交易", "支付", "备注", "算力", "矿"}},
	{"big5", []string{"cp950"}, traditionalchinese.Big5, taiwanese, []string{"日期", "時間", "金額", "數量", "收益", "狀態", "幣種", "地址", "交易", "支付", "備註", "算力", "礦"}},
	{"shift-jis", []string{"sjis", "cp932", "windows31j"}, japanese.ShiftJIS, japaneseText, []string{"日付", "日時", "時刻", "金額", "数量", "報酬", "通貨", "状態", "アドレス", "取引", "備考", "支払"}},
	{"euc-kr", []string{"cp949", "uhc"}, korean.EUCKR, koreanText, []string{"날짜", "일시", "시간", "금액", "수량", "수익", "코인", "상태", "주소", "거래", "비고", "지급"}},
}

// title is the name as people write it.
func (p *codePage) title() string {
	return strings.NewReplacer("windows", "Windows", "gb1", "GB1", "big", "Big", "shift-jis", "Shift-JIS", "euc-kr", "EUC-KR").Replace(p.name)
}

// pageOf finds a code page by a name of it.
func pageOf(name string) *codePage {
	plain := strings.NewReplacer("-", "", "_", "", " ", "")
	i := slices.IndexFunc(pages, func(p codePage) bool {
		return slices.ContainsFunc(append(p.also, p.name), func(n string) bool { return strings.EqualFold(plain.Replace(n), plain.Replace(name)) })
	})
	if i < 0 {
		return nil
	}
	return &pages[i]
}

func pageNames() []string {
	var out []string
	for _, p := range pages {
		out = append(out, p.name)
	}
	return out
}

// strayBytes mends a text in UTF-8 in which somebody has put a line or a letter from
// elsewhere.
func strayBytes(data []byte) ([]byte, bool) {
	var out []byte
	long, stray := 0, 0
	for rest := data; len(rest) > 0; {
		r, size := utf8.DecodeRune(rest)
		if r == utf8.RuneError && size == 1 {
			r = charmap.Windows1252.DecodeByte(rest[0])
			stray++
		} else if size > 1 {
			long++
		}
		out, rest = utf8.AppendRune(out, r), rest[size:]
	}
	return bytes.TrimPrefix(out, []byte("\xef\xbb\xbf")), long >= 3*stray
}

// lettersOf finds the code page of a text that is not in UTF-8. doubt are those that it may
// be where several fit and no word tells them apart.
func lettersOf(data []byte) (p *codePage, doubt string) {
	var fit []*codePage
	best, most, again := (*codePage)(nil), 0, false
	for i := range pages {
		p := &pages[i]
		if !p.fits(data) {
			continue
		}
		text, err := p.of.NewDecoder().Bytes(data)
		if err != nil || bytes.ContainsRune(text, utf8.RuneError) {
			continue
		}
		fit = append(fit, p)
		known, lower := 0, strings.ToLower(string(text))
		for _, w := range p.words {
			if strings.Contains(lower, w) {
				known++
			}
		}
		switch {
		case known > most:
			best, most, again = p, known, false
		case known == most:
			again = true
		}
	}
	switch {
	case len(fit) == 1:
		return fit[0], ""
	case best != nil && !again:
		return best, ""
	case len(fit) == 0:
		return &pages[0], ""
	}
	var names []string
	for _, p := range fit {
		names = append(names, p.name)
	}
	return fit[0], strings.Join(names, " or ")
}

// latin reports letters that stand alone or in twos between others, as accents do.
func latin(data []byte) bool {
	run, long, all := 0, 0, 0
	for _, b := range append(slices.Clip(data), 0) {
		if b >= 0x80 {
			run++
			continue
		}
		if all += run; run > 2 {
			long += run
		}
		run = 0
	}
	return long*10 <= all
}

// cyrillic reports letters in a row, of which few are capitals but at the beginning of
// words, or where all are.
func cyrillic(data []byte) bool {
	small, capital, other, run, most := 0, 0, 0, 0, 0
	for _, b := range data {
		switch {
		case b >= 0xe0:
			small++
		case b >= 0xc0:
			capital++
		case b >= 0x80 && strings.IndexByte("\xa8\xb8\xb9\xa0\xb7\xab\xbb\x85\x93\x94\x96\x97", b) < 0: // no letter or mark of theirs
			other++
		}
		if run++; b < 0xc0 {
			run = 0
		}
		most = max(most, run)
	}
	return most >= 4 && other*20 <= small+capital && (small >= capital || small == 0)
}

// inPairs reports letters of two bytes of which most are those that people write: common
// tells by both bytes.
func inPairs(data []byte, common func(lead, trail byte) bool) bool {
	usual, all := 0, 0
	for i := 0; i < len(data); i++ {
		if data[i] < 0x80 {
			continue
		}
		if i+1 == len(data) || data[i+1] < 0x30 {
			return false
		}
		if all++; common(data[i], data[i+1]) {
			usual++
		}
		i++
	}
	return usual*5 >= all*4
}

func chinese(data []byte) bool {
	return inPairs(data, func(lead, trail byte) bool {
		return trail >= 0xa1 && (lead >= 0xb0 && lead <= 0xd7 || lead <= 0xa3 && lead >= 0xa1)
	})
}

func taiwanese(data []byte) bool {
	return inPairs(data, func(lead, trail byte) bool {
		return (trail >= 0xa1 || trail >= 0x40 && trail <= 0x7e) && lead >= 0xa1 && lead <= 0xc6
	})
}

func japaneseText(data []byte) bool {
	return inPairs(data, func(lead, trail byte) bool {
		return trail >= 0x40 && (lead >= 0x81 && lead <= 0x83 || lead >= 0x88 && lead <= 0x97)
	})
}

func koreanText(data []byte) bool {
	return inPairs(data, func(lead, trail byte) bool { return trail >= 0xa1 && lead >= 0xb0 && lead <= 0xc8 })
}
