package config

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestPinImage(t *testing.T) {
	digest := "@sha256:" + strings.Repeat("0a", 32)
	pin := func(image string) (string, error) { return image + digest, nil }
	const head = "kind: Job\nname: a\ngang: {gpus: 1}\n"
	for _, run := range []string{
		"run: {command: [true], image: IMAGE, workdir: /x}\n",
		"run:\n  command: [age]\n  image: IMAGE # not age\n",
		"run:\n  image:   'IMAGE'\n  command: [age]\n",
	} {
		for _, image := range []string{"age", "image:1", "registry.example:5000/team/llm:2.4"} {
			text := head + strings.Replace(run, "IMAGE", image, 1)
			got, err := PinImage("f", []byte(text), pin)
			want := head + strings.Replace(run, "IMAGE", image+digest, 1)
			if err != nil || string(got) != want {
				t.Errorf("%s\nbecomes\n%s%v", text, got, err)
			}
			if spec, err := ParseJob("f", got); err != nil || spec.Run.Image != image+digest {
				t.Errorf("%s\nnames %q, %v", got, spec.Run.Image, err)
			}
			if again, err := PinImage("f", got, func(string) (string, error) { return "", errors.New("asked") }); err != nil || string(again) != want {
				t.Errorf("a digest is looked for again: %s%v", again, err)
			}
		}
	}
	for _, text := range []string{"", "{", head + "run: {command: [true]}\n", "kind: Job\n---\nkind: Job\n"} {
		if got, err := PinImage("f", []byte(text), func(string) (string, error) { return "", errors.New("asked") }); err != nil || string(got) != text {
			t.Errorf("%q becomes %q, %v", text, got, err)
		}
	}
}

func FuzzPinImage(f *testing.F) {
	f.Add("kind: Job\nname: a\ngang: {gpus: 1}\nrun: {command: [a], image: b}\n")
	f.Add("kind: Job\nrun:\n  image: 'b'\n---\n")
	f.Fuzz(func(t *testing.T, text string) {
		digest := "@sha256:" + strings.Repeat("0a", 32)
		got, err := PinImage("f", []byte(text), func(image string) (string, error) { return image + digest, nil })
		if err != nil {
			t.Fatal(err)
		}
		if string(got) == text {
			return
		}
		if spec, err := ParseJob("f", got); err == nil && !strings.HasSuffix(spec.Run.Image, digest) {
			t.Errorf("%q becomes %q, which names %q", text, got, spec.Run.Image)
		}
	})
}

// Indices are written in a document as people write them, a list or text.
func TestArrayOfADocument(t *testing.T) {
	for written, want := range map[string]string{
		"{indices: 0-3}": "0 1 2 3 of 0", "{indices: 7}": "7 of 0", "{indices: 0-6:3, parallel: 2}": "0 3 6 of 2", "{indices: 0-1, parallel: 2}": "0 1 of 0",
		"{indices: [1, 5, 9], parallel: 1}": "1 5 9 of 1", `{indices: "1,5"}`: "1 5 of 0", `{indices: "1, 5"}`: "1 5 of 0", "\n  indices: 1,5\n": "1 5 of 0",
		"\n  indices:\n    - 0-1\n    - 8\n  parallel: 2\n": "0 1 8 of 2",
		"{indices: 0-9%2}":             `"0-9%2" names how many run at once: write array.parallel: 2`,
		`{indices: "1 5"}`:             "an index must be a whole number from 0",
		"{indices: [1, 2000000000-9]}": "is no array",
	} {
		_, array, err := ParseJobs("f", []byte("kind: Job\nname: a\ngang: {gpus: 1}\nrun: {command: [true]}\narray: "+written+"\n"))
		got := fmt.Sprint(err)
		if err == nil {
			got = strings.Trim(fmt.Sprint(array.Indices), "[]") + fmt.Sprintf(" of %d", array.Parallel)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", written, got, want)
		}
	}
}
