// Command generators submits a job and reads it, its log and the fleet, with the client of
// oapi-codegen. TestGeneratedClients generates that client beside a copy of this file.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"
	"time"

	_ "github.com/oapi-codegen/runtime" // the generated client needs it; this keeps it in go.mod
)

func must[T any](v T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return v
}

func main() {
	ctx := context.Background()
	api := must(NewClientWithResponses(os.Getenv("SLUICE_URL"), WithRequestEditorFn(func(_ context.Context, r *http.Request) error {
		r.Header.Set("Authorization", "Bearer "+os.Getenv("SLUICE_TOKEN"))
		return nil
	})))
	id := must(api.OperatorSubmitJobWithResponse(ctx, nil, os.Getenv("JOB"))).JSON200.Id
	for must(api.OperatorGetJobWithResponse(ctx, id, nil)).JSON200.Phase != "succeeded" {
		time.Sleep(200 * time.Millisecond)
	}
	size, end := 0, false
	for text := range bytes.Lines(must(api.OperatorJobLogsWithResponse(ctx, id, nil)).Body) {
		var line V1JobLogsResponseLine
		if err := json.Unmarshal(text, &line); err != nil {
			log.Fatal(err)
		}
		size, end = size+len(line.Result.Data), line.Result.End
	}
	gpus := must(api.OperatorListGpusWithResponse(ctx, nil)).JSON200.Gpus
	missing := must(api.OperatorGetJobWithResponse(ctx, "99999", nil)).JSONDefault
	fmt.Printf("log=%d end=%t gpus=%d error=%s\n", size, end, len(gpus), missing.Error.Kind)
}
