// Sends a command exactly once, and follows the log. Start a cluster with `juno up`, then run `go run main.go` in the same folder.
package main

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"time"
)

const gateway = "http://localhost:10300"

type Entry struct {
	Index                         int64
	Ok                            bool
	Command, Text, Detail, Effect string
}

// do adds the token, if the gateway has one.
func do(request *http.Request) (*http.Response, error) {
	if token, err := os.ReadFile("juno-data/gateway/token"); err == nil {
		request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))
	}
	return http.DefaultClient.Do(request)
}

// isRefusal says whether the same request would get the same answer again.
func isRefusal(status int) bool {
	return status >= 400 && status < 500 && status != 408 && status != 429
}

// send takes effect once, whatever happens on the way.
func send(command string) (result Entry, err error) {
	key := make([]byte, 16)
	if _, err := rand.Read(key); err != nil {
		return result, err
	}
	for ; ; time.Sleep(time.Second) {
		request, _ := http.NewRequest("POST", gateway+"/v1/commands?wait=30", strings.NewReader(command))
		request.Header.Set("Idempotency-Key", fmt.Sprintf("%x", key))
		answer, err := do(request)
		if err != nil {
			continue
		}
		result = Entry{}
		err = json.NewDecoder(answer.Body).Decode(&result)
		answer.Body.Close()
		switch status := answer.StatusCode; {
		case status == 200 && err == nil:
			return result, nil
		case isRefusal(status):
			return result, fmt.Errorf("%s, effect %q: %s", answer.Status, result.Effect, result.Detail)
		}
	}
}

// follow calls handle with every entry from this index on, until the gateway refuses.
func follow(index int64, handle func(Entry)) error {
	for ; ; time.Sleep(time.Second) {
		request, _ := http.NewRequest("GET", fmt.Sprintf("%s/v1/events?from=%d", gateway, index), nil)
		request.Header.Set("Accept", "application/x-ndjson")
		answer, err := do(request)
		if err != nil {
			continue
		}
		if isRefusal(answer.StatusCode) {
			defer answer.Body.Close()
			problem, _ := io.ReadAll(answer.Body)
			return fmt.Errorf("%s: %s", answer.Status, problem)
		}
		for lines := json.NewDecoder(answer.Body); ; {
			var entry Entry
			if lines.Decode(&entry) != nil {
				break
			}
			if entry.Index >= index { // the others show that the connection works
				handle(entry)
				index = entry.Index + 1
			}
		}
		answer.Body.Close()
	}
}

func main() {
	result, err := send("CreateAccount Go")
	if err != nil {
		panic(err)
	}
	panic(follow(result.Index, func(entry Entry) { fmt.Println(entry.Index, entry.Command) }))
}
