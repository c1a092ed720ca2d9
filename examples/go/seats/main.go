// Seats holds and releases the seats of a bus. It implements the contract in ../src/app.ts with the standard library.
package main

import (
	"crypto/subtle"
	"encoding/json"
	"errors"
	"io/fs"
	"log"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
)

const capacity = 40

type seat struct {
	Seat int `json:"seat"`
}

type response struct {
	Status int
	Body   any
}

// One file has the seats and the response for each idempotency key, so both change together. A database would use a transaction.
var (
	mutex sync.Mutex
	file  = filepath.Join(os.Getenv("DATA_DIRECTORY"), "seats.json")
	state = struct {
		Held      []seat
		Responses map[string]response
	}{[]seat{}, map[string]response{}}
)

func held(*http.Request) response {
	return response{http.StatusOK, state.Held}
}

func hold(*http.Request) response {
	for number := 1; number <= capacity; number++ {
		if free := (seat{number}); !slices.Contains(state.Held, free) {
			state.Held = append(state.Held, free)
			return response{http.StatusOK, free}
		}
	}
	return response{http.StatusConflict, map[string]any{
		"type": "urn:flotilla:error:seats@1/hold/soldOut", "code": "soldOut", "data": struct{}{},
	}}
}

func release(request *http.Request) response {
	var given seat
	if err := json.NewDecoder(request.Body).Decode(&given); err != nil {
		return response{http.StatusBadRequest, err.Error()}
	}
	state.Held = slices.DeleteFunc(state.Held, func(one seat) bool { return one == given })
	return response{http.StatusOK, nil}
}

// once runs a command for the first request with its key, and repeats that response for later ones.
func once(command func(*http.Request) response) func(*http.Request) response {
	return func(request *http.Request) response {
		key := request.Header.Get("Idempotency-Key")
		if _, isKnown := state.Responses[key]; !isKnown {
			state.Responses[key] = command(request)
			save()
		}
		return state.Responses[key]
	}
}

func serve(pattern string, operation func(*http.Request) response) {
	expected := []byte("Bearer " + os.Getenv("SIDECAR_TOKEN"))
	http.HandleFunc(pattern, func(writer http.ResponseWriter, request *http.Request) {
		if subtle.ConstantTimeCompare([]byte(request.Header.Get("Authorization")), expected) != 1 {
			writer.WriteHeader(http.StatusUnauthorized)
			return
		}
		mutex.Lock()
		defer mutex.Unlock()
		result := operation(request)
		writer.Header().Set("Content-Type", "application/json")
		writer.WriteHeader(result.Status)
		json.NewEncoder(writer).Encode(result.Body)
	})
}

func save() {
	next, err := os.Create(file + ".next")
	check(err)
	check(errors.Join(json.NewEncoder(next).Encode(state), next.Sync(), next.Close()))
	check(os.Rename(next.Name(), file))
	directory, err := os.Open(filepath.Dir(file))
	check(err)
	check(errors.Join(directory.Sync(), directory.Close()))
}

// check ends the process after an error. Flotilla starts it again, with the last saved state.
func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	if saved, err := os.ReadFile(file); !errors.Is(err, fs.ErrNotExist) {
		check(errors.Join(err, json.Unmarshal(saved, &state)))
	}
	http.HandleFunc("GET /health", func(http.ResponseWriter, *http.Request) {})
	serve("GET /v1/seats", held)
	serve("POST /v1/seats/hold", once(hold))
	serve("POST /v1/seats/release", once(release))
	check(http.ListenAndServe(net.JoinHostPort(os.Getenv("HOST"), os.Getenv("PORT")), nil))
}
