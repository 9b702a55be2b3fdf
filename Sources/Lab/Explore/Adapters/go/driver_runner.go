package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

const protocolVersion = 2

// A runner speaks the protocol of Sources/Lab/Explore/README.md.
type runner struct {
	explorer *url.URL
	client   http.Client
	goroot   string
}

// serve runs the tests that the explorer names, each in a new process.
func serve(explorer *url.URL, build build) error {
	ids, units, err := listUnits(build.Binaries)
	if err != nil {
		return err
	}
	// An idle connection could be closed just as a long test ends.
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	r := runner{explorer, client, build.GOROOT}
	var message any = map[string]any{
		"protocol":    protocolVersion,
		"runner":      "go test",
		"tests":       ids,
		"files":       groupByFile(ids, units),
		"brokenFiles": build.BrokenPackages,
	}
	for {
		var order struct{ Test string }
		if err := r.post(message, &order); err != nil || order.Test == "" {
			return err
		}
		if units[order.Test] == nil {
			message = result{Failure: &failure{Message: "a new process listed other tests"}}
		} else if message, err = r.run(units[order.Test]); err != nil {
			return err
		}
	}
}

// post decodes the response into order, unless that is nil.
func (r runner) post(message, order any) error {
	body, err := json.Marshal(message)
	if err != nil {
		return err
	}
	response, err := r.client.Post(r.explorer.String(), "application/json", bytes.NewReader(body))
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("the explorer rejected a message: %s", response.Status)
	}
	if order == nil {
		return nil
	}
	return json.NewDecoder(response.Body).Decode(order)
}

func (r runner) run(unit *unit) (result, error) {
	if err := r.post(map[string]string{"phase": "setup"}, nil); err != nil {
		return result{}, err
	}
	// With a pipe, the driver would wait for the processes that a test leaves behind.
	output, err := os.CreateTemp(workFolder, "trial-")
	if err != nil {
		return result{}, err
	}
	callsPath := output.Name() + ".calls"
	defer os.Remove(callsPath)
	defer os.Remove(output.Name())
	defer output.Close()

	process := exec.Command(unit.binary.Path, unit.arguments()...)
	process.Dir, process.Stdout, process.Stderr = unit.binary.Directory, output, output
	process.Env = concat(defaultVariables(), process.Environ(), []string{
		"PATH=" + filepath.Join(r.goroot, "bin") + ":" + os.Getenv("PATH"),
		"ATOLL_GO_EXPLORER=" + r.explorer.String(),
		"ATOLL_GO_TESTS=" + strings.Join(unit.names, " "),
		"ATOLL_GO_CALLS=" + callsPath,
	})
	if err := r.supervise(process); err != nil {
		return result{}, err
	}
	return readResult(unit, process.ProcessState, output, callsPath)
}

// defaultVariables returns the settings of a trial that the user's environment can override.
func defaultVariables() []string {
	// The explorer sets this after tests have failed under the adapter.
	if os.Getenv("ATOLL_ISOLATION") == "process" {
		return nil
	}
	// One processor numbers goroutines in their starting order, and runs parallel tests in turn.
	return []string{"GOMAXPROCS=1"}
}

// supervise runs a process until it or the explorer ends, and then kills its process group.
func (r runner) supervise(process *exec.Cmd) error {
	process.SysProcAttr = endWithDriver()
	process.SysProcAttr.Setpgid = true
	if err := process.Start(); err != nil {
		return err
	}
	defer syscall.Kill(-process.Process.Pid, syscall.SIGKILL)
	exited := make(chan error, 1)
	go func() { exited <- process.Wait() }()
	for {
		select {
		case <-exited:
			return nil
		case <-time.After(time.Second):
			connection, err := net.Dial("tcp", r.explorer.Host)
			if err != nil {
				return fmt.Errorf("the explorer has ended: %w", err)
			}
			connection.Close()
		}
	}
}

func endWithDriver() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
}
