// Runs one member of HashiCorp's memberlist with the default LAN configuration. It prints
// membership events in the format of `gyre agent --json`, so that the same code can measure both.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"strconv"
	"time"

	"github.com/hashicorp/memberlist"
)

type events struct{}

func (events) NotifyJoin(node *memberlist.Node)   { report(node, "alive") }
func (events) NotifyUpdate(node *memberlist.Node) {}
func (events) NotifyLeave(node *memberlist.Node)  { report(node, "faulty") }

func report(node *memberlist.Node, state string) {
	line, _ := json.Marshal(map[string]any{
		"event": "member", "member": node.Name, "state": state, "t": float64(time.Now().UnixMicro()) / 1000,
	})
	fmt.Println(string(line))
}

// The arguments are the member's name, its address and, optionally, the address of a seed.
func main() {
	host, portText, _ := net.SplitHostPort(os.Args[2])
	port, _ := strconv.Atoi(portText)
	config := memberlist.DefaultLANConfig()
	config.Name = os.Args[1]
	config.BindAddr, config.BindPort, config.AdvertisePort = host, port, port
	config.Logger = log.New(io.Discard, "", 0)
	config.Events = events{}
	list, err := memberlist.Create(config)
	if err != nil {
		log.Fatal(err)
	}
	if len(os.Args) > 3 {
		if _, err := list.Join(os.Args[3:]); err != nil {
			log.Fatal(err)
		}
	}
	fmt.Printf(`{"event":"ready","endpoint":"%s"}`+"\n", os.Args[2])
	select {}
}
