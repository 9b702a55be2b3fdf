package redirect

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"

	"corpus.test/db"
)

func TestClusterResponds(t *testing.T) {
	if _, err := db.Client.ListTables(context.TODO(), nil); err != nil {
		t.Fatal(err)
	}
}

func TestMockIsKept(t *testing.T) {
	mock := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"TableNames": ["mocked"]}`)
	}))
	defer mock.Close()
	output, err := db.Connect(mock.URL).ListTables(context.TODO(), nil)
	if err != nil || len(output.TableNames) != 1 {
		t.Fatal(output, err)
	}
}

func TestOtherRequestsAreKept(t *testing.T) {
	if _, err := http.Get(os.Getenv("HARD_CODED_ENDPOINT")); err == nil {
		t.Fatal("a port without a listener has responded")
	}
}
