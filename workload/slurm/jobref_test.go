package slurm

import (
	"strings"
	"testing"
)

func TestJobRefs(t *testing.T) {
	// Array 155 with the indices 0 to 7, whose jobs are 155 to 162, and job 12 beside it.
	type job struct{ id, array, index string }
	jobs := []job{{"12", "", ""}}
	for i := range 8 {
		jobs = append(jobs, job{string([]byte{'1', "5555566666"[i], "5678901234"[i]}), "155", string(rune('0' + i))})
	}
	for typed, want := range map[string]string{
		"12": "12", "155": "155 156 157 158 159 160 161 162", "157": "157", "155_2": "157", "155_*": "155 156 157 158 159 160 161 162",
		"155_[2-3]": "157 158", "155_[1,4-6%2]": "156 159 160 161", "155_[0-7:3]": "155 158 161", "155_2-3": "157 158",
		"12,155_[1,3],157": "12 156 158 157", "12.0": "12", "155_1.batch": "156",
		"155_[2-": "", "155_[3-2]": "", "155_[]": "", "155_": "", "155_[9]": "", "12_0": "", "x": "", "": "", "-1": "", "[1,2]": "",
	} {
		var got []string
		for _, ref := range JobRefs(typed) {
			for _, j := range jobs {
				if ref.Matches(j.id, j.array, j.index) {
					got = append(got, j.id)
				}
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q names %v, want %s", typed, got, want)
		}
	}
}

func FuzzJobRefs(f *testing.F) {
	for _, s := range []string{"155_[1,4-6%2],12", "1_[0-4294967295:1]", "]1_[,", "1_2_3"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		for _, ref := range JobRefs(s) {
			if ref.Text == "" || !strings.Contains(s, ref.Text) {
				t.Errorf("%q holds %q", s, ref.Text)
			}
			ref.Matches("1", "1", "3")
		}
	})
}
