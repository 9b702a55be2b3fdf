// Package stock counts goods.
package stock

import (
	"corpus.test/db"
	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
)

const table = "stock"

// Restock adds to the stock.
func Restock(id string, count int) error {
	amount, err := db.Amount(table, id)
	if err != nil {
		return err
	}
	item := db.NewItem(id, amount+count)
	// Bug: this overwrites what another caller has added since the read.
	return db.Put(&dynamodb.PutItemInput{TableName: aws.String(table), Item: item})
}
