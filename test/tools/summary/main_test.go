package main

import (
	"slices"
	"strings"
	"testing"
)

func TestSummaryShowsEveryKindOfFailureAndNoNoise(t *testing.T) {
	const events = `{"Action":"output","Package":"a","Test":"TestGood","Output":"noise\n"}
{"Action":"pass","Package":"a","Test":"TestGood"}
{"Action":"output","Package":"a","Test":"TestRoot","Output":"  needs root\n"}
{"Action":"output","Package":"a","Test":"TestRoot","Output":"--- SKIP: TestRoot\n"}
{"Action":"skip","Package":"a","Test":"TestRoot"}
{"Action":"output","Package":"a","Output":"ok a\n"}
{"Action":"pass","Package":"a"}
{"Action":"output","Package":"b","Test":"TestBad","Output":"got 1, want 2\n"}
{"Action":"fail","Package":"b","Test":"TestBad"}
{"Action":"fail","Package":"b"}
{"Action":"output","Package":"c","Test":"TestHangs","Output":"timed out\n"}
{"Action":"fail","Package":"c"}
{"Action":"build-output","Output":"undefined: x\n"}
{"Action":"fail","Package":"d"}
no event`
	var out strings.Builder
	s := summarize(strings.NewReader(events), &out)
	if want := "ok a\ngot 1, want 2\ntimed out\nundefined: x\nno event"; out.String() != want {
		t.Errorf("got %q, want %q", &out, want)
	}
	if want := []string{"b TestBad", "c ", "d "}; !slices.Equal(s.failed, want) {
		t.Errorf("got the failures %q, want %q", s.failed, want)
	}
	if want := []string{"a TestRoot\tneeds root\n"}; !slices.Equal(s.skipped, want) {
		t.Errorf("got the skips %q, want %q", s.skipped, want)
	}
	out.Reset()
	s.printVerdict()
	want := "\nThe failures' output again:\ngot 1, want 2\ntimed out\nundefined: x\n\n" +
		"FAILED b TestBad\nFAILED c \nFAILED d \n1 tests passed, 3 failed.\n"
	if out.String() != want {
		t.Errorf("got the verdict %q, want %q", &out, want)
	}
}

func TestTheVerdictRepeatsBothEndsOfALongOutput(t *testing.T) {
	var out strings.Builder
	s := &summary{out: &out, failed: []string{"a TestLong"}}
	s.report(slices.Concat([]string{"panic\n"}, slices.Repeat([]string{"log\n"}, 998), []string{"got 1\n"}))
	out.Reset()
	s.printVerdict()
	for _, want := range []string{"panic\n", "940 more lines", "got 1\n"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("got %q, want %q in it", &out, want)
		}
	}
}
