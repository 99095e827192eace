package tabular

import (
	"encoding/json"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// SelectJSON returns the part of a JSON document to which a path leads. Examples are $.data[0].usd, $[-1][4]
// for the last row, and $["a.b"] for a name with a dot. An empty path selects the whole text.
func SelectJSON(text, path string) (string, error) {
	if path == "" || path == "$" {
		return text, nil
	}
	if !json.Valid([]byte(text)) {
		return "", workload.Errorf(workload.Invalid, "cannot apply path %s: the response is not JSON", path).Hint("leave path out for a table")
	}
	n := jsonValue(strings.TrimSpace(text))
	for rest := strings.TrimPrefix(path, "$"); rest != ""; {
		key, next, ok := nextPathStep(rest)
		if !ok {
			return "", workload.Errorf(workload.Invalid, `path %s is not of the form $.a.b[0] or $["a"][-1]`, path).
				Hint("to pick a row by its content, write column and where in the source, such as where: {algorithm: KAWPOW}")
		}
		found, has := n.member(key)
		if !has {
			return "", workload.Errorf(workload.Invalid, "path %s: there is no %s", path, rest[:len(rest)-len(next)])
		}
		n, rest = found, next
	}
	return string(n), nil
}

// nextPathStep splits off the first step of a path, which is a member's name or an element's index.
func nextPathStep(path string) (key any, rest string, ok bool) {
	if name, found := strings.CutPrefix(path, "."); found {
		end := strings.IndexAny(name, ".[")
		if end < 0 {
			end = len(name)
		}
		return name[:end], name[end:], true
	}
	inner, found := strings.CutPrefix(path, "[")
	if !found {
		return nil, "", false
	}
	if inner != "" && (inner[0] == '"' || inner[0] == '\'') {
		name, rest, closed := strings.Cut(inner[1:], inner[:1]+"]")
		return name, rest, closed
	}
	digits, rest, closed := strings.Cut(inner, "]")
	at, err := strconv.Atoi(digits)
	return at, rest, closed && err == nil
}

// member returns a member by its name, or an element by its index. The index -1 is the last element.
func (n jsonValue) member(key any) (found jsonValue, has bool) {
	index, isIndex := key.(int)
	if isIndex != n.startsWith('[') {
		return "", false
	}
	if isIndex && index < 0 {
		n.forEachChild(func(string, jsonValue) bool { index++; return true })
		if index < 0 {
			return "", false
		}
	}
	i := 0
	n.forEachChild(func(name string, v jsonValue) bool {
		if (isIndex && i == index) || (!isIndex && name == key) {
			found, has = v, true
			return false
		}
		i++
		return true
	})
	return found, has
}

// scalarText returns the content of a document that is a single scalar, and "" for any other.
func scalarText(text string) string {
	text = strings.TrimSpace(text)
	if text == "" || text[0] == '{' || text[0] == '[' || !json.Valid([]byte(text)) {
		return ""
	}
	return jsonValue(text).text()
}
