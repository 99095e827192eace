package config

import "testing"

func TestSetReplicasKeepsTheRestOfTheDocument(t *testing.T) {
	for _, c := range []struct{ document, want string }{
		{"# größe\nreplicas: {min: 1, max: 4} # peak\n", "# größe\nreplicas: {min: 1, max: 12} # peak\n"},
		{"replicas:\n  max: 4 # peak\n  min: 1\n", "replicas:\n  max: 12 # peak\n  min: 1\n"},
		{"replicas:\n  min: 1\nname: a\n", "replicas:\n  max: 12\n  min: 1\nname: a\n"},
		{"replicas: {}\n", "replicas: {max: 12}\n"},
		{"name: a\njob:\n  max: 1\n", "name: a\nreplicas: {max: 12}\njob:\n  max: 1\n"},
		{"{name: ä, job: {}}", "{name: ä, replicas: {max: 12}, job: {}}"},
		{`{"name":"a\"b\n","replicas":{"min":1,"max":4}}`, `{"name":"a\"b\n","replicas":{"min":1,"max":12}}`},
		{`{"name": "a", "job": {}}`, `{"name": "a", "replicas": {"max": 12}, "job": {}}`},
		{"replicas: 3\n", ""},
		{"", ""},
	} {
		got, err := SetReplicas(c.document, "max", 12)
		if got != c.want || (err != nil) != (c.want == "") {
			t.Errorf("%q: got %q, %v, want %q", c.document, got, err, c.want)
		}
	}
}
