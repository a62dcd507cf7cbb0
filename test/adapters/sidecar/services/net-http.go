// The sample service in Go, with net/http and gorilla/websocket. Its only argument is the port.
package main

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/gorilla/websocket"
)

type session struct {
	User   string
	Visits int
}

var (
	lock sync.Mutex
	// For each slot, a map from session id to session.
	slots = map[string]map[string]*session{}
)

func sessions(slot string) map[string]*session {
	if slots[slot] == nil {
		slots[slot] = map[string]*session{}
	}
	return slots[slot]
}

func login(w http.ResponseWriter, r *http.Request) {
	bytes := make([]byte, 16)
	rand.Read(bytes)
	id := fmt.Sprintf("%x", bytes)
	lock.Lock()
	defer lock.Unlock()
	sessions(r.Header.Get("gyre-slot"))[id] = &session{User: r.FormValue("user")}
	http.SetCookie(w, &http.Cookie{Name: "sid", Value: id, Path: "/", HttpOnly: true})
	http.Redirect(w, r, "/me", http.StatusSeeOther)
}

func me(w http.ResponseWriter, r *http.Request) {
	lock.Lock()
	defer lock.Unlock()
	cookie, err := r.Cookie("sid")
	if err != nil || sessions(r.Header.Get("gyre-slot"))[cookie.Value] == nil {
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	found := sessions(r.Header.Get("gyre-slot"))[cookie.Value]
	found.Visits++
	http.SetCookie(w, &http.Cookie{Name: "seen", Value: "yes"})
	http.SetCookie(w, &http.Cookie{Name: "theme", Value: "dark"})
	w.Header().Set("content-type", "application/json")
	fmt.Fprintf(w, `{"visit":"%s %d"}`, found.User, found.Visits)
}

func upload(w http.ResponseWriter, r *http.Request) {
	hash := sha256.New()
	io.Copy(hash, r.Body)
	w.WriteHeader(http.StatusCreated)
	fmt.Fprintf(w, "%x", hash.Sum(nil))
}

func stream(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("content-type", "text/event-stream")
	w.(http.Flusher).Flush()
	for i := 0; i < 4; i++ {
		time.Sleep(200 * time.Millisecond)
		fmt.Fprintf(w, "data: %d\n\n", i)
		w.(http.Flusher).Flush()
	}
}

func socket(w http.ResponseWriter, r *http.Request) {
	upgrader := websocket.Upgrader{Subprotocols: []string{"chat"}}
	client, err := upgrader.Upgrade(w, r, nil)
	if err != nil {
		return
	}
	defer client.Close()
	for {
		kind, data, err := client.ReadMessage()
		if err != nil {
			return
		}
		if string(data) == "bye" {
			client.WriteMessage(websocket.CloseMessage, websocket.FormatCloseMessage(4001, "bye"))
			client.ReadMessage()
			return
		}
		client.WriteMessage(kind, data)
	}
}

func release(w http.ResponseWriter, r *http.Request) {
	lock.Lock()
	defer lock.Unlock()
	slot := r.URL.Query().Get("slot")
	json.NewEncoder(w).Encode(sessions(slot))
	delete(slots, slot)
}

func acquire(w http.ResponseWriter, r *http.Request) {
	got := map[string]*session{}
	text, _ := io.ReadAll(r.Body)
	json.NewDecoder(strings.NewReader(string(text))).Decode(&got)
	lock.Lock()
	defer lock.Unlock()
	slots[r.URL.Query().Get("slot")] = got
}

func main() {
	handlers := map[string]http.HandlerFunc{
		"/login": login, "/me": me, "/upload": upload, "/stream": stream, "/socket": socket,
		"/slots/release": release, "/slots/acquire": acquire,
		"/healthz": func(w http.ResponseWriter, r *http.Request) {},
	}
	for path, handler := range handlers {
		http.HandleFunc(path, handler)
	}
	panic(http.ListenAndServe("127.0.0.1:"+os.Args[1], nil))
}
