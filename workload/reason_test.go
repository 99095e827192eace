package workload

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestSentences(t *testing.T) {
	noon := FigUntil.Of(InstantOf(time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC)))
	for want, r := range map[string]Reason{
		"Mining loses 0.0001 USD/h. The next best use, parking, would lose 0.0026 USD/h.": Why(CodePrice,
			FigNet.Of(-100), FigNext.Of("parked"), FigNextNets.Of(-2600)),
		"This use would earn 0.32 USD/h less.": Why(CodePrice, FigNetsLessBy.Of(322_000)),
		"Its bid of 0.02 USD/GPU-h is too low. It would start at 0.0301 USD/GPU-h, but on another GPU.": Why(CodePrice,
			FigBidsPerGPU.Of(20_000), FigWouldStartAt.Of(30_100), FigButOn.Of("another GPU")),
		"No other use earns more.": Why(CodePrice),
		"It needs 4 GPUs, but those that fit changed their use less than 5 min ago.": Why(CodeDwell, FigNeeds.Of(4), FigDwell.Of(5*time.Minute)),
		"The job pays 0.45 USD/h for each of 4 GPUs. Power costs 0.014 USD/h each.": Why(CodeJob,
			FigPays.Of(450_000), FigEnergy.Of(14_000), FigDevices.Of(4)),
		"The job pays 12.00 USD/h for its GPU, whose power costs 0.00002 USD/h.": Why(CodeJob,
			FigPays.Of(12_000_000), FigEnergy.Of(20), FigDevices.Of(1)),
		"Power in demo/air is curtailed to 2000 W by call. Mining KAS would earn 0.0061 USD/h.": Why(CodeCap,
			FigBest.Of("mining KAS"), FigWouldNet.Of(6100), PowerFigure("cap of demo/air").Of(2000), FigLoweredBy.Of("call")),
		"Power in a is capped at 900 W. That lasts until 2026-06-01 12:00:00Z. The job needs 800 W, but only 300 W are free, enough for 1 GPU.": Why(CodeCap,
			FigZone.Of("a"), FigNeedsPower.Of(800), FigMayDraw.Of(900), FigPowerLeft.Of(300), FigWouldFit.Of(1), noon),
		"A power cap leaves no room. 100 W more at a would earn 0.02 USD/h. 100 W more at b would earn 0.01 USD/h.": Why(CodeCap,
			RateFigure("100 W more at a brings").Of(20_000), RateFigure("100 W more at b brings").Of(10_000)),
		"Power is too expensive: mining BTC would lose 0.059 USD/h. Parked, the device loses 0.0019 USD/h.": Why(CodeUnprofit,
			FigBest.Of("mining BTC"), FigWouldNet.Of(-58_900), FigParkedNets.Of(-1900)),
		"Offer peak pays 0.45 USD/h for leaving this power unused, while mining BTC would earn only 0.09 USD/h with it.": Why(CodeOffer,
			FigBest.Of("mining BTC"), FigWouldNetMore.Of(90_000), FigOffer.Of("peak"), FigPaysToLeaveIt.Of(450_000)),
		"It is the only job in the queue. Priority and urgency make its bid count 50 %.": Why(CodeQueue,
			FigPosition.Of(1), FigQueueLength.Of(1), FigBidCounts.Of(One/2)),
		"It is 12th of 30 jobs in the queue. It is 2nd of 3 jobs of its kind.": Why(CodeQueue,
			FigPosition.Of(12), FigQueueLength.Of(30), FigAmongItsKind.Of(2), FigAlike.Of(3)),
		"Sluice lacks the energy price of site a.":        Why(CodeNoPrice, FigMissing.Of("energy price of site a")),
		"A person set override fan: {needs} is *broken*!": Why(CodeOverride, FigOverride.Of("fan"), FigBecause.Of("{needs} is *broken*!")),
		"Cancelled by ada.":                               Why(CodeCancelled, FigBy.Of("ada"), FigSourceAddress.Of("192.0.2.1")).Open(),
		"Node n1 stopped it unasked.":                     Why(CodeCut, FigNode.Of("n1"), FigBecause.Of("not told")),
		"Its job ended. (colour red)":                     Why(CodeFreed, TextFigure("colour").Of("red")),
		"The reason is SOMETHING_NEW.":                    Why("SOMETHING_NEW"),
		"It waits for its image: node n1 is unpacking.":   WaitsForImage([]ImagePull{{"n1", ImageProgress{7, 7}}}),
		"It waits for its image on 2 nodes. The slowest, n3, is pulling, 1.5 GiB of 3.0 GiB.": WaitsForImage(
			[]ImagePull{{"n3", ImageProgress{3 << 29, 3 << 30}}, {"n1", ImageProgress{3 << 30, 3 << 30}}}),
	} {
		if got := r.Sentence("USD"); got != want {
			t.Errorf("got  %q\nwant %q", got, want)
		}
	}
}

func TestEveryCodeHasASentence(t *testing.T) {
	codes := findInSources(t, ".", regexp.MustCompile(`Code\w+ +Code = "(\w+)"`))
	if len(codes) != len(words) {
		t.Errorf("got %d wordings, want one for each of the %d codes", len(words), len(codes))
	}
	for code := range codes {
		own := parsedWords().byCode[Code(code)]
		if len(own.lead) == 0 || len(own.lead[len(own.lead)-1].slots) > 0 {
			t.Errorf("%s has no sentence that needs no figure: add one to reason_words.go", code)
		}
		if text := Why(Code(code)).Sentence(""); !regexp.MustCompile(`^[A-Z].*\.$`).MatchString(text) {
			t.Errorf("%s: got %q, want a whole sentence", code, text)
		}
		for _, p := range slices.Concat(own.more, parsedWords().details) {
			if len(p.slots) == 0 {
				t.Errorf("%s: %q names no figure, so it would be told without end", code, p.texts)
			}
		}
	}
}

func TestEveryFigureHasAPlaceInASentence(t *testing.T) {
	all := slices.Clone(parsedWords().details)
	for _, own := range parsedWords().byCode {
		all = slices.Concat(all, own.lead, own.more)
	}
	var slots []slot
	for _, p := range all {
		slots = append(slots, p.slots...)
	}
	for _, s := range slots {
		if styles[s.style] == nil && s.style != "*" {
			t.Errorf("figure %q has the unknown style %q", s.name, s.style)
		}
	}
	named := regexp.MustCompile(`Fig\w+ +\w+Figure = "([^"]+)"`)
	for name, file := range findInSources(t, ".", named) {
		// The figure "net above" is a threshold beside a reason, and no part of one.
		if name != "net above" && !slices.ContainsFunc(slots, func(s slot) bool { _, ok := s.match(name); return ok }) {
			t.Errorf("%s makes the figure %q, which no sentence of reason_words.go tells", file, name)
		}
	}
}

func TestOpenHidesThePrivateFiguresAlone(t *testing.T) {
	want := []Figure{FigFrom.Of(1000)} // A private figure has the same name.
	reason := Why(CodeCap, want...)
	for name := range findInSources(t, ".", regexp.MustCompile(`PrivateFigure = "([^"]+)"`)) {
		reason.Figures = append(reason.Figures, PrivateFigure(name).Of("secret"))
	}
	if got := reason.Open().Figures; !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestACustomersSentencesLackTheHostsCosts(t *testing.T) {
	noon := InstantOf(time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC))
	pays, energy, job, gain := FigPays.Of(2_500_000), FigEnergy.Of(30_000), FigJob.Of(7), FigGain.Of(40_000)
	for want, r := range map[string]Reason{
		"The job pays 2.50 USD/h for its GPU.":        Why(CodeJob, pays, energy, FigDevices.Of(1)),
		"The job pays 2.50 USD/h for each of 4 GPUs.": Why(CodeJob, pays, energy, FigDevices.Of(4)),
		"The job is your own work, which goes before mining and parking.": Why(CodeJob,
			FigPays.Of(0), energy, FigDevices.Of(4), FigUnpriced.Of(1)),
		"A job earns the most here. Job 7 keeps running.": Why(CodeJob, job, gain),
		"Job 7 keeps running, because it has reserved its GPUs.": Why(CodeJob,
			job, gain, FigProtectedBy.Of("reservation")),
		"Target ai requires this. The job pays 2.50 USD/h for each GPU.": Why(CodeTarget,
			pays, energy, FigDevices.Of(2), FigTarget.Of("ai"), FigInsteadOf.Of("mining KAS"), FigGivesUp.Of(9000)),
		"Target ai requires this. Job 7 keeps running.":                                         Why(CodeTarget, job, gain, FigTarget.Of("ai")),
		"Sluice keeps its plan, because a new one would earn hardly more. Job 7 keeps running.": Why(CodeHeld, job, gain),
		"Job 7 started too recently to be stopped.":                                             Why(CodeDwell, job, gain),
		"Job 7 keeps running, because a stop would not pay back in time.": Why(CodeStable,
			job, gain, FigStoppingCosts.Of(90_000), FigHorizon.Of(time.Hour)),
		"Offer peak pays more for leaving this power unused.": Why(CodeOffer, FigOffer.Of("peak"), FigPaysToLeaveIt.Of(450_000)),
		"Until 2026-06-01 12:00:00Z, a new peak draw would cost more than it earns.": Why(CodePeak,
			FigHighestDrawSoFar.Of(900), FigEachKWhAboveCosts.Of(70_000), FigUntil.Of(noon)),
		"The site's energy quota earns more in other hours. Its last 80 kWh must last until 2026-06-01 12:00:00Z.": Why(CodeEnergyQuota,
			FigEachKWhHasToEarn.Of(70_000), FigKWhLeft.Of(80), FigUntil.Of(noon)),
		"It waits for cheaper hours: a start at about 2026-06-01 12:00:00Z meets its deadline.": Why(CodeLater,
			FigStartsAbout.Of(noon), FigSaves.Of(120_000)),
		"A power cap leaves no room.": Why(CodeCap, FigMorePower(100, "a").Of(20_000), FigAllOfItWith.Of(50), FigLessPower(100).Of(9000)),
		"Its bid of 0.02 USD/GPU-h is too low. It would start at 0.03 USD/GPU-h.": Why(CodePrice,
			FigBidsPerGPU.Of(20_000), FigWouldStartAt.Of(30_000)),
		"Its job ended.": Why(CodeFreed, MoneyFigure("of a newer server").Of(5)),
	} {
		if got := r.WithoutHostCosts().Sentence("USD"); got != want {
			t.Errorf("got  %q\nwant %q", got, want)
		}
	}
}

// findInSources maps each match of a pattern's group in the Go files below a folder to its file.
func findInSources(t *testing.T, folder string, pattern *regexp.Regexp) map[string]string {
	t.Helper()
	found := map[string]string{}
	err := filepath.WalkDir(folder, func(file string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.Name() == "web":
			return filepath.SkipDir
		case !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go"):
			return nil
		}
		text, err := os.ReadFile(file)
		for _, m := range pattern.FindAllSubmatch(text, -1) {
			found[string(m[1])] = file
		}
		return err
	})
	if err != nil || len(found) == 0 {
		t.Fatalf("got %d matches of %s in %s (%v), want some", len(found), pattern, folder, err)
	}
	return found
}

func TestAReasonHasTheTextOfOnlyItsOwnFigures(t *testing.T) {
	got := []string{Why(CodeExit, FigExitCode.Of(1), FigOn.Of("n1")).Text(FigOn), Why(CodeExit, FigExitCode.Of(1)).Text(FigOn)}
	if want := []string{"n1", ""}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
