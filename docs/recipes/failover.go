// Package failover calls DynamoDB so that it prefers one region, falls back, and comes back.
//
//	regions := failover.New(settings, time.Second, 30*time.Second, "us-east-1", "eu-west-1")
//	err := regions.Call(ctx, failover.Repeatable, func(ctx context.Context, c *dynamodb.Client) error {
//		...
//	})
//
// Errors that are the caller's own, throttling among them, are returned as they are. Copy this
// file; docs/how-to/failover.md has what it gains.
package failover

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// Kind says whether a request may be sent again when it may have arrived.
type Kind bool

const (
	// Repeatable are reads, and writes that do no harm when they happen twice.
	Repeatable Kind = true
	// Once is any other write. It goes only to a region that has just responded to a probe.
	Once Kind = false
)

// ErrUnknownFate is of a write that has happened, or not, or will when its region is back.
var ErrUnknownFate = errors.New("the write got no clear answer")

// Failures in a row after which a region is left alone.
const failuresMax = 2

type region struct {
	client     *dynamodb.Client
	failures   int
	restsUntil time.Time
}

// Regions may be used by many goroutines.
type Regions struct {
	timeout, rest time.Duration
	lock          sync.Mutex
	all           []*region
}

// New waits timeout for an answer, and tries a region that failed again after rest.
func New(settings aws.Config, timeout, rest time.Duration, names ...string) *Regions {
	regions := &Regions{timeout: timeout, rest: rest}
	for _, name := range names {
		client := dynamodb.NewFromConfig(settings, func(options *dynamodb.Options) {
			options.Region = name
			// The SDK's own retries stay in the region, and send a write again without a word.
			options.Retryer = aws.NopRetryer{}
		})
		regions.all = append(regions.all, &region{client: client})
	}
	return regions
}

// Call has ask make one request, with the context and the client that it is given.
func (r *Regions) Call(
	ctx context.Context, kind Kind, ask func(context.Context, *dynamodb.Client) error,
) (err error) {
	for try := 0; try < failuresMax*len(r.all); try++ {
		region := r.choose()
		mayHaveArrived := false
		if kind == Repeatable {
			err = r.send(ctx, region, ask)
		} else if err = r.send(ctx, region, probe); !isOutage(err) {
			err = r.send(ctx, region, ask)
			mayHaveArrived = !wasNeverSent(err)
		}
		if !isOutage(err) {
			r.note(region, false)
			return err
		}
		// A caller who gives up says nothing of the region.
		if ctx.Err() == nil {
			r.note(region, true)
		}
		if mayHaveArrived {
			return fmt.Errorf("%w: %v", ErrUnknownFate, err)
		}
		if ctx.Err() != nil {
			break
		}
	}
	return err
}

// send makes one request with a timeout; by default the SDK waits forever.
func (r *Regions) send(
	ctx context.Context, region *region, ask func(context.Context, *dynamodb.Client) error,
) error {
	limited, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()
	return ask(limited, region.client)
}

// probe fails if the region is down. A dead region behind a proxy closes the connection, and an
// unresponsive one times out. After either, nothing shows whether a write was executed.
func probe(ctx context.Context, client *dynamodb.Client) error {
	_, err := client.DescribeEndpoints(ctx, &dynamodb.DescribeEndpointsInput{})
	return err
}

// choose gives the first region that does not rest; if all do, the one whose rest ends first.
func (r *Regions) choose() *region {
	r.lock.Lock()
	defer r.lock.Unlock()
	best := r.all[0]
	for _, region := range r.all {
		if time.Now().After(region.restsUntil) {
			return region
		}
		if region.restsUntil.Before(best.restsUntil) {
			best = region
		}
	}
	return best
}

func (r *Regions) note(region *region, hasFailed bool) {
	r.lock.Lock()
	defer r.lock.Unlock()
	if !hasFailed {
		region.failures = 0
		return
	}
	// The count outlasts a rest: after it one failure is enough.
	if region.failures++; region.failures >= failuresMax {
		region.restsUntil = time.Now().Add(r.rest)
	}
}

// isOutage is true of a request that was made, and got no answer, a broken one, or a status of 5xx.
func isOutage(err error) bool {
	var answer *smithyhttp.ResponseError
	if errors.As(err, &answer) {
		return answer.HTTPStatusCode()/100 != 4
	}
	var unsent *smithyhttp.RequestSendError
	var late *smithy.CanceledError
	return errors.As(err, &unsent) || errors.As(err, &late)
}

func wasNeverSent(err error) bool {
	var failure *net.OpError
	return errors.As(err, &failure) && failure.Op == "dial"
}
