// Package contract has what the Go programs share: the arguments, and the line of JSON that
// tests/clients/README.md describes.
package contract

import (
	"encoding/json"
	"fmt"
	"os"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Run has the arguments and the results. Any goroutine may report.
type Run struct {
	Bootstrap, Topic, Mode string

	client, module              string
	producers, messages, atOnce int
	start                       time.Time

	lock         sync.Mutex
	acknowledged int
	failed       map[string]string
	retried      *int
}

// New reads the arguments. module is the path of the client library, whose version is read from the
// build information.
func New(client, module string) *Run {
	if len(os.Args) != 7 {
		fmt.Fprintln(os.Stderr, "usage: BOOTSTRAP TOPIC PRODUCERS MESSAGES AT_ONCE MODE")
		os.Exit(2)
	}
	return &Run{
		Bootstrap: os.Args[1], Topic: os.Args[2], Mode: os.Args[6],
		client: client, module: module,
		producers: number(os.Args[3]), messages: number(os.Args[4]), atOnce: number(os.Args[5]),
		start: time.Now(), failed: map[string]string{},
	}
}

func number(argument string) int {
	n, err := strconv.Atoi(argument)
	if err != nil || n < 1 {
		fmt.Fprintln(os.Stderr, argument+" is not a number above 0")
		os.Exit(2)
	}
	return n
}

// Acknowledged counts one message.
func (r *Run) Acknowledged() {
	r.lock.Lock()
	defer r.lock.Unlock()
	r.acknowledged++
}

// Retried adds messages that the library says it sent again.
func (r *Run) Retried(messages int) {
	r.lock.Lock()
	defer r.lock.Unlock()
	if r.retried == nil {
		r.retried = new(int)
	}
	*r.retried += messages
}

// Failed records why a message failed, or what else went wrong.
func (r *Run) Failed(message string, err error) {
	text := err.Error()
	if len(text) > 200 {
		text = text[:200]
	}
	r.lock.Lock()
	defer r.lock.Unlock()
	r.failed[message] = text
}

// Values returns the messages of one producer.
func (r *Run) Values(producer int) []string {
	return values(producer, 0, r.messages)
}

func values(producer, from, to int) []string {
	var all []string
	for i := from; i < to; i++ {
		all = append(all, fmt.Sprintf("%d:%d", producer, i))
	}
	return all
}

// Transaction has the messages of one transaction, and says whether to commit it.
type Transaction struct {
	Values  []string
	Commits bool
}

// Transactions returns the four transactions of one producer.
func (r *Run) Transactions(producer int) []Transaction {
	half := r.messages / 2
	return []Transaction{
		{values(producer, r.messages, r.messages+half), false},
		{values(producer, 0, half), true},
		{values(producer, r.messages+half, 2*r.messages), false},
		{values(producer, half, r.messages), true},
	}
}

// Each calls one(producer) for all producers, AT_ONCE at a time, and prints the result.
func (r *Run) Each(one func(producer int) error) {
	numbers := make(chan int)
	var workers sync.WaitGroup
	for range r.atOnce {
		workers.Add(1)
		go func() {
			defer workers.Done()
			for n := range numbers {
				if err := one(n); err != nil {
					r.Failed(fmt.Sprintf("%d:run", n), err)
				}
			}
		}()
	}
	for n := range r.producers {
		numbers <- n
	}
	close(numbers)
	workers.Wait()
	r.report()
}

func (r *Run) report() {
	line, err := json.Marshal(map[string]any{
		"client": r.client, "version": r.version(), "acknowledged": r.acknowledged, "failed": r.failed,
		"retried": r.retried, "seconds": float64(time.Since(r.start).Milliseconds()) / 1000,
	})
	if err != nil {
		panic(err)
	}
	fmt.Println(string(line))
}

func (r *Run) version() string {
	info, _ := debug.ReadBuildInfo()
	for _, module := range info.Deps {
		if module.Path == r.module {
			return strings.TrimPrefix(module.Version, "v")
		}
	}
	panic(r.module + " is not linked")
}
