package main

import (
	"context"
	"os"
	"sync"
	"syscall"
	"time"
)

type handler func(ctx context.Context, name string, token int64)

// lingering holds the work that goes on after its handler has returned.
var lingering sync.WaitGroup

// plant returns work with a defect that one of the checks must find. Without a defect, it returns work itself.
func plant(defect string) handler {
	switch defect {
	case "uses one token":
		return func(ctx context.Context, name string, _ int64) { work(ctx, name, 1) }
	case "works after it has returned":
		return func(ctx context.Context, name string, token int64) {
			late, stop := context.WithCancel(context.Background())
			lingering.Go(func() { work(late, name, token) })
			<-ctx.Done()
			time.AfterFunc(2*time.Second, stop)
		}
	case "gives up in silence":
		return func(ctx context.Context, name string, token int64) {
			brief, cancel := context.WithTimeout(ctx, 8*time.Second)
			defer cancel()
			work(brief, name, token)
			<-ctx.Done()
		}
	case "starts late":
		return func(ctx context.Context, name string, token int64) {
			time.Sleep(5 * time.Second)
			work(ctx, name, token)
		}
	case "keeps restarting":
		return func(ctx context.Context, name string, token int64) {
			for ctx.Err() == nil {
				brief, cancel := context.WithTimeout(ctx, 5*time.Second)
				work(brief, name, token)
				cancel()
			}
		}
	case "ends by itself":
		time.AfterFunc(15*time.Second, func() { os.Exit(0) })
	case "spins":
		go spin()
	case "leaks files":
		go func() {
			for range time.Tick(100 * time.Millisecond) {
				_, _ = syscall.Dup(0)
			}
		}()
	}
	return work
}

// spin uses up to a quarter of a core.
func spin() {
	for range time.Tick(100 * time.Millisecond) {
		for began := time.Now(); time.Since(began) < 25*time.Millisecond; {
		}
	}
}
