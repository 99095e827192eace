package decide

import "reflect"

// maxPlainDigits is the longest number that cannot overflow an int64.
const maxPlainDigits = 18

// plainNumbers reads the rest of an object as WriteProblem writes the millions of offers: without spaces, with the
// fields in order, and with unsigned whole numbers only. It returns the fields that it saw, by position. For any
// other text it reports false and consumes nothing, so that the general reader takes over and words the errors.
func (r *fileReader) plainNumbers(s *shape, v reflect.Value) (seen uint64, ok bool) {
	text := r.buf
	for at := range s.fields {
		f := &s.fields[at]
		if len(text) < len(f.label) || string(text[:len(f.label)]) != f.label {
			continue
		}
		text = text[len(f.label):]
		value, digits := leadingNumber(text)
		field := v.Field(f.index)
		if digits == 0 || digits == len(text) || !field.CanInt() || field.OverflowInt(value) {
			return 0, false
		}
		field.SetInt(value)
		seen |= 1 << at
		next := text[digits]
		text = text[digits+1:]
		if next == '}' {
			r.buf = text
			return seen, true
		}
		if next != ',' {
			break
		}
	}
	return 0, false
}

// leadingNumber reads the digits at the start of a text. As in JSON, a leading 0 is the whole number.
func leadingNumber(text []byte) (value int64, digits int) {
	for _, c := range text[:min(len(text), maxPlainDigits)] {
		if c < '0' || c > '9' || (digits == 1 && value == 0) {
			break
		}
		value = 10*value + int64(c-'0')
		digits++
	}
	return value, digits
}
