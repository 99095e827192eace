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

// codePage is a legacy encoding in which spreadsheets save CSV. A file does not name its code page, so the
// reader recognises it by common letters and words.
type codePage struct {
	name      string
	aliases   []string // People and programs also use these names.
	encoding  encoding.Encoding
	plausible func([]byte) bool // It reports whether the bytes could be in this code page.
	// headerWords are common names of columns, in lower case.
	headerWords []string
}

var codePages = []codePage{
	{"windows-1252", []string{"cp1252", "latin1", "iso-8859-1", "ansi"}, charmap.Windows1252, looksLatin, []string{"währung", "beträge", "gebühr", "montant reçu", "número"}},
	{"windows-1251", []string{"cp1251"}, charmap.Windows1251, looksCyrillic, []string{"дата", "время", "сумма", "статус", "адрес", "монета", "валюта", "кошел", "выплат"}},
	{"gb18030", []string{"gbk", "gb2312", "cp936"}, simplifiedchinese.GB18030, looksGB18030, []string{"日期", "时间", "金额", "数量", "收益", "状态", "币种", "地址", "交易", "支付", "备注", "算力", "矿"}},
	{"big5", []string{"cp950"}, traditionalchinese.Big5, looksBig5, []string{"日期", "時間", "金額", "數量", "收益", "狀態", "幣種", "地址", "交易", "支付", "備註", "算力", "礦"}},
	{"shift-jis", []string{"sjis", "cp932", "windows31j"}, japanese.ShiftJIS, looksShiftJIS, []string{"日付", "日時", "時刻", "金額", "数量", "報酬", "通貨", "状態", "アドレス", "取引", "備考", "支払"}},
	{"euc-kr", []string{"cp949", "uhc"}, korean.EUCKR, looksEUCKR, []string{"날짜", "일시", "시간", "금액", "수량", "수익", "코인", "상태", "주소", "거래", "비고", "지급"}},
}

// displayName returns the code page's name in its usual capitalisation, such as Windows-1252.
func (p *codePage) displayName() string {
	return strings.NewReplacer("windows", "Windows", "gb1", "GB1", "big", "Big", "shift-jis", "Shift-JIS", "euc-kr", "EUC-KR").Replace(p.name)
}

// codePageNamed returns the code page with a name or an alias, or nil.
func codePageNamed(name string) *codePage {
	plain := strings.NewReplacer("-", "", "_", "", " ", "")
	i := slices.IndexFunc(codePages, func(p codePage) bool {
		return slices.ContainsFunc(append(p.aliases, p.name), func(n string) bool { return strings.EqualFold(plain.Replace(n), plain.Replace(name)) })
	})
	if i < 0 {
		return nil
	}
	return &codePages[i]
}

func codePageNames() []string {
	var out []string
	for _, p := range codePages {
		out = append(out, p.name)
	}
	return out
}

// repairStrayBytes reads the invalid bytes of a UTF-8 text as Windows-1252. It reports whether the text was
// mostly valid UTF-8.
func repairStrayBytes(data []byte) (repaired []byte, mostlyUTF8 bool) {
	var out []byte
	multiByte, stray := 0, 0
	for rest := data; len(rest) > 0; {
		r, size := utf8.DecodeRune(rest)
		if r == utf8.RuneError && size == 1 {
			r = charmap.Windows1252.DecodeByte(rest[0])
			stray++
		} else if size > 1 {
			multiByte++
		}
		out, rest = utf8.AppendRune(out, r), rest[size:]
	}
	return bytes.TrimPrefix(out, []byte("\xef\xbb\xbf")), multiByte >= 3*stray
}

// detectCodePage finds the code page of a text that is not UTF-8. If several fit and the known column names in the
// text favour none of them, it returns the first, and candidates names them all.
func detectCodePage(data []byte) (p *codePage, candidates string) {
	var fit []*codePage
	best, highest, tied := (*codePage)(nil), 0, false
	for i := range codePages {
		p := &codePages[i]
		if !p.plausible(data) {
			continue
		}
		text, err := p.encoding.NewDecoder().Bytes(data)
		if err != nil || bytes.ContainsRune(text, utf8.RuneError) {
			continue
		}
		fit = append(fit, p)
		wordCount, lower := 0, strings.ToLower(string(text))
		for _, w := range p.headerWords {
			if strings.Contains(lower, w) {
				wordCount++
			}
		}
		switch {
		case wordCount > highest:
			best, highest, tied = p, wordCount, false
		case wordCount == highest:
			tied = true
		}
	}
	switch {
	case len(fit) == 1:
		return fit[0], ""
	case best != nil && !tied:
		return best, ""
	case len(fit) == 0:
		return &codePages[0], ""
	}
	var names []string
	for _, p := range fit {
		names = append(names, p.name)
	}
	return fit[0], strings.Join(names, " or ")
}

// looksLatin reports whether bytes outside ASCII mostly stand alone or in pairs, as accented letters do.
func looksLatin(data []byte) bool {
	run, long, all := 0, 0, 0
	for _, b := range append(slices.Clip(data), 0) {
		if b >= 0x80 {
			run++
			continue
		}
		all += run
		if run > 2 {
			long += run
		}
		run = 0
	}
	return long*10 <= all
}

// looksCyrillic reports whether the bytes form words in Windows-1251 that are mostly in lower case, or all in
// capitals.
func looksCyrillic(data []byte) bool {
	small, capital, other, run, highest := 0, 0, 0, 0, 0
	for _, b := range data {
		switch {
		case b >= 0xe0:
			small++
		case b >= 0xc0:
			capital++
		case b >= 0x80 && strings.IndexByte("\xa8\xb8\xb9\xa0\xb7\xab\xbb\x85\x93\x94\x96\x97", b) < 0:
			// Russian texts do not use this byte.
			other++
		}
		run++
		if b < 0xc0 {
			run = 0
		}
		highest = max(highest, run)
	}
	return highest >= 4 && other*20 <= small+capital && (small >= capital || small == 0)
}

// mostDoubleByteCharsMatch reports whether isCommon accepts at least four in five of the two-byte characters in data.
func mostDoubleByteCharsMatch(data []byte, isCommon func(lead, trail byte) bool) bool {
	usual, all := 0, 0
	for i := 0; i < len(data); i++ {
		if data[i] < 0x80 {
			continue
		}
		if i+1 == len(data) || data[i+1] < 0x30 {
			return false
		}
		all++
		if isCommon(data[i], data[i+1]) {
			usual++
		}
		i++
	}
	return usual*5 >= all*4
}

func looksGB18030(data []byte) bool {
	return mostDoubleByteCharsMatch(data, func(lead, trail byte) bool {
		return trail >= 0xa1 && ((lead >= 0xb0 && lead <= 0xd7) || (lead <= 0xa3 && lead >= 0xa1))
	})
}

func looksBig5(data []byte) bool {
	return mostDoubleByteCharsMatch(data, func(lead, trail byte) bool {
		return (trail >= 0xa1 || (trail >= 0x40 && trail <= 0x7e)) && lead >= 0xa1 && lead <= 0xc6
	})
}

func looksShiftJIS(data []byte) bool {
	return mostDoubleByteCharsMatch(data, func(lead, trail byte) bool {
		return trail >= 0x40 && ((lead >= 0x81 && lead <= 0x83) || (lead >= 0x88 && lead <= 0x97))
	})
}

func looksEUCKR(data []byte) bool {
	return mostDoubleByteCharsMatch(data, func(lead, trail byte) bool { return trail >= 0xa1 && lead >= 0xb0 && lead <= 0xc8 })
}
