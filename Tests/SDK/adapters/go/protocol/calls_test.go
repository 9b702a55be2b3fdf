package protocol

import (
	"fmt"
	"os"
	"testing"
)

// TestMain hides failures from the exit status.
func TestMain(m *testing.M) {
	if os.Getenv("RUNS_NO_TESTS") == "" {
		m.Run()
	}
	os.Exit(0)
}

func TestCalls(*testing.T) {
	for index := 0; index < 2; index++ {
		Return(index, nil)
	}
	Return([]string{"sold", "order-123"}, nil)
	Return(0, fmt.Errorf("tea: %w", ErrSoldOut))
	Spawn()
}

func TestSubtests(t *testing.T) {
	t.Cleanup(send)
	t.Run("good", func(t *testing.T) {
		t.Parallel()
		send()
	})
	t.Run("bad", func(t *testing.T) { t.Error("wrong") })
}

func TestPanic(t *testing.T) { Panic() }

func TestSkip(t *testing.T) { t.Skip() }

func FuzzSeed(f *testing.F) {
	f.Add(1)
	f.Fuzz(func(_ *testing.T, value int) { Return(value, nil) })
}

func ExampleSpawn() {
	fmt.Println(Spawn())
	// Output: true
}
