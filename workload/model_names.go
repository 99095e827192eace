package workload

import (
	"slices"
	"strings"
	"unicode"
)

// MatchModels returns the models that a name stands for, in their order. A model's full name means that model alone.
// Any other name finds the models that have all its words: H100 finds "H100 80GB HBM3", and A10 finds no A100. Case,
// punctuation and the maker do not count, and neighbouring words may be joined, as in rtx3080.
func MatchModels(name ModelName, models []ModelName) []ModelName {
	if slices.Contains(models, name) {
		return []ModelName{name}
	}
	words := modelWords(name)
	if len(words) == 0 {
		return nil
	}
	var exact, partial []ModelName
	for _, model := range models {
		part, isPart := PartOf(model)
		switch {
		case slices.Equal(words, modelWords(model)):
			exact = append(exact, model)
		case isPart && namesPart(words, part), !isPart && hasWords(model, words):
			partial = append(partial, model)
		}
	}
	if len(exact) > 0 {
		return exact
	}
	return partial
}

// ResolveModels returns the models for several names. A name without any stays, as its GPUs may join later, and is
// also listed in unknown.
func ResolveModels(names, fleet []ModelName) (models, unknown []ModelName) {
	for _, name := range names {
		found := MatchModels(name, fleet)
		if len(found) == 0 {
			found, unknown = []ModelName{name}, append(unknown, name)
		}
		for _, model := range found {
			if !slices.Contains(models, model) {
				models = append(models, model)
			}
		}
	}
	return models, unknown
}

// modelWords splits a name into words in lower case, without the maker's.
func modelWords(name ModelName) []string {
	text := strings.ToLower(string(name))
	separates := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	for _, maker := range []string{"nvidia", "geforce", "amd", "radeon"} {
		text = strings.TrimPrefix(strings.TrimLeftFunc(text, separates), maker)
	}
	return strings.FieldsFunc(text, separates)
}

// hasWords reports whether a model has all the words, each by itself or all joined.
func hasWords(model ModelName, words []string) bool {
	own := modelWords(model)
	runs := map[string]bool{"": true}
	for first := range own {
		for end := first + 1; end <= len(own); end++ {
			runs[strings.Join(own[first:end], "")] = true
		}
	}
	return runs[strings.Join(words, "")] || !slices.ContainsFunc(words, func(word string) bool { return !runs[word] })
}

// namesPart reports whether words name a part, with or without its card: 1g.10gb, or nvidia_a100_3g.20gb as Slurm
// detects it. A card's name alone names no part.
func namesPart(words []string, p Part) bool {
	card, ok := strings.CutSuffix(strings.Join(words, ""), strings.Join(modelWords(ModelName(p.Name)), ""))
	return ok && hasWords(p.Card, []string{strings.TrimSuffix(card, "mig")})
}
