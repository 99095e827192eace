package datastore

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/sluice-project/sluice/scheduler/store/backup/place"
	"github.com/sluice-project/sluice/test/expect"
)

func TestTheProbeFindsEachMissingRightWithOneVersion(t *testing.T) {
	for denied, want := range map[string][]any{
		"nothing": {false, false, 1},
		"PUT":     {true, false, 0},
		"LIST":    {true, false, 1},
		"GET":     {true, false, 1},
		"DELETE":  {false, true, 1},
	} {
		var versions atomic.Int32
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			kind := r.Method
			if r.URL.Query().Has("prefix") {
				kind = "LIST"
			}
			switch kind {
			case denied:
				http.Error(w, "<Error><Code>AccessDenied</Code><Message>own reason</Message></Error>", http.StatusForbidden)
			case "PUT":
				versions.Add(1)
			case "LIST":
				fmt.Fprint(w, "<ListBucketResult><Contents><Key>probe</Key></Contents></ListBucketResult>")
			case "GET":
				w.Write(probeContent)
			case "DELETE":
				w.WriteHeader(http.StatusNoContent)
			}
		}))
		t.Cleanup(server.Close)
		bucket, err := place.OpenBucket("test", "s3:"+server.URL+"/sluice", place.Access{Key: "key", Secret: "secret"})
		expect.NoError(t, err)
		probe := bucketProbe{bucket: bucket}
		for range 3 {
			fault, deleteFault := probe.run(t.Context(), "probe")
			got := []any{fault != nil, deleteFault != nil, int(versions.Load())}
			expect.Equal(t, "both faults and the versions if the bucket denies "+denied, got, want)
			if text := fmt.Sprint(fault, deleteFault); denied != "nothing" && !strings.Contains(text, "own reason") {
				t.Errorf("got %q, want the bucket's own reason", text)
			}
		}
	}
}
