package rest

import (
	"context"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

func TestOnlyAnswersWithJobsTakeTurns(t *testing.T) {
	const requests = 20
	for _, c := range []struct {
		method, path string
		want         int64
	}{
		{http.MethodGet, "/api/v1/jobs?all=true", 1},
		{http.MethodGet, "/api/v1/jobs/7", 8},
		{http.MethodGet, "/api/v1/jobs/7/logs?follow=true", requests},
		{http.MethodPost, "/api/v1/jobs", requests},
		{http.MethodGet, "/api/v1/status", requests},
	} {
		synctest.Test(t, func(t *testing.T) {
			var working atomic.Int64
			finish := make(chan struct{})
			handler := new(Handler).takeTurns(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
				working.Add(1)
				<-finish
			}))
			ctx, leave := context.WithCancel(t.Context())
			for range requests {
				go handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, c.method, c.path, nil))
			}
			synctest.Wait()
			leave()
			synctest.Wait()
			close(finish)
			synctest.Wait()
			if got := working.Load(); got != c.want {
				t.Errorf("%s %s: %d requests were served before their callers left, want %d", c.method, c.path, got, c.want)
			}
		})
	}
}
