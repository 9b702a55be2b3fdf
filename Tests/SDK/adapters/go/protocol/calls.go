// Package protocol has calls and tests that end in every way, and needs no SDK.
package protocol

import (
	"errors"
	"net/http"
	"os"
)

// ErrSoldOut is a sentinel.
var ErrSoldOut = errors.New("sold out")

func send() {
	request, _ := http.NewRequest("POST", os.Getenv("ATOLL_EXPLORE"), nil)
	request.Header.Set("X-Amz-Target", "DynamoDB_20120810.GetItem")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		panic(err)
	}
	response.Body.Close()
}

// Return sends a request and returns its arguments.
func Return[T any](value T, err error) (_ T, _ error) {
	send()
	return value, err
}

// Spawn sends a request, and another from a new goroutine.
func Spawn() bool {
	send()
	done := make(chan bool)
	go func() {
		send()
		done <- true
	}()
	return <-done
}

// Panic sends a request and panics.
var Panic = func() int {
	send()
	panic("broken")
}
