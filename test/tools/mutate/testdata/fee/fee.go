package fee

func fee(amount int, member, late bool) (fee int) {
	if amount > 100 && !member {
		fee = 5
	}
	if late {
		fee++
	}
	return fee
}
