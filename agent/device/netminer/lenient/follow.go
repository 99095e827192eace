package lenient

// TrackReads starts tracking which of the value's scalars are read.
func (v *Value) TrackReads() {
	marks := make([]bool, v.scalars())
	v.follow(&marks)
}

func (v *Value) scalars() (n int) {
	for i := range v.Items {
		n += v.Items[i].scalars()
	}
	for i := range v.Members {
		n += v.Members[i].Value.scalars()
	}
	if v.Kind > Null && v.Kind < Array {
		n++
	}
	return n
}

func (v *Value) follow(marks *[]bool) {
	for i := range v.Items {
		v.Items[i].follow(marks)
	}
	for i := range v.Members {
		v.Members[i].Value.follow(marks)
	}
	if v.Kind > Null && v.Kind < Array {
		v.read = &(*marks)[0]
		*marks = (*marks)[1:]
	}
}

// Unread calls tell, in order, for each scalar that was not read since Follow. It passes the keys that
// lead to the scalar, which are valid only during the call, and the enclosing object.
func (v Value) Unread(tell func(keys []string, v, in Value)) { v.unread(make([]string, 0, 8), v, tell) }

func (v Value) unread(keys []string, in Value, tell func([]string, Value, Value)) {
	for _, item := range v.Items {
		item.unread(keys, in, tell)
	}
	for _, m := range v.Members {
		m.Value.unread(append(keys, m.Key), v, tell)
	}
	if v.read != nil && !*v.read {
		tell(keys, v, in)
	}
}
