package workload

import "testing"

func TestSentenceOfPriceIsTrueForBothUses(t *testing.T) {
	for want, r := range map[string]Reason{
		"earns the most of all allowed uses: net 0.0150 USD/h, next parked, next nets -0.0010 USD/h": Why(CodePrice, RateOf("net", 15_000), Name("next", "parked"), RateOf("next nets", -1000)),
		"its current use earns more: nets less by 0.0075 USD/h":                                      Why(CodePrice, RateOf("nets less by", 7500)),
		"the devices earn more than its bid: bids 0.0100 USD/GPU-h":                                  Why(CodePrice, RateOf("bids per GPU", 10_000)),
		"earns the most of all allowed uses":                                                         Why(CodePrice),
		"a calendar forbids mining here now: calendar winter":                                        Why(CodeBan, Name("calendar", "winter")),
		"waits for its image: on n1, which is asking the registry":                                   WaitsForImage([]ImagePull{{Node: "n1"}}),
		"waits for its image: nodes 2, slowest n3, which is pulling, 1.5 GiB of 3.0 GiB":             WaitsForImage([]ImagePull{{"n3", ImageProgress{3 << 29, 3 << 30}}, {"n1", ImageProgress{3 << 30, 3 << 30}}}),
		"waits for its image: on n1, which is unpacking":                                             WaitsForImage([]ImagePull{{"n1", ImageProgress{7, 7}}}),
		"something_new": Why("SOMETHING_NEW"),
	} {
		if got := r.Sentence("USD"); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
