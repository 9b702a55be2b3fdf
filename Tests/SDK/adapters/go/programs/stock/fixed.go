package stock

import (
	"context"

	"corpus.test/db"
)

// RestockFixed lets DynamoDB compute the sum.
func RestockFixed(id string, count int) error {
	_, err := db.Client.TransactWriteItems(context.TODO(), db.Transaction(db.Add(table, id, count)))
	return err
}
