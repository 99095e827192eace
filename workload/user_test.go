package workload

import "testing"

func TestSameName(t *testing.T) {
	for pair, want := range map[[2]string]bool{{"Bob@Example.org", "bob@example.org"}: true, {"bob", "bob"}: true, {"Bob", "bob"}: false,
		{"\u212aim@example.org", "kim@example.org"}: false, {"bob@example.org", "bob@example.com"}: false} {
		if SameName(pair[0], pair[1]) != want {
			t.Errorf("%q: got %v, want %v", pair, !want, want)
		}
	}
}

func TestFoldingChangesExactlyTheCapitals(t *testing.T) {
	if got, want := FoldName("AZ[9@az"), "az[9@az"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAUserIDMeansOneUser(t *testing.T) {
	for pair, want := range map[[2]UserID]bool{
		{"Bob@example.org", UserIDOf("bob@example.org", "")}: true,
		{"bob", UserIDOf("bob", "bob~2")}:                    false,
		{"", ""}:                                             false,
	} {
		if got := pair[0].Is(pair[1]); got != want {
			t.Errorf("%q: got %t, want %t", pair, got, want)
		}
	}
}
