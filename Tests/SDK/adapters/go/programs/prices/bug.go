// Package prices keeps a price list.
package prices

import (
	"context"

	"corpus.test/db"
	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
)

const table = "prices"

// Save stores a price and returns the stored item.
func Save(id string, price int) (db.Item, error) {
	input := &dynamodb.PutItemInput{TableName: aws.String(table), Item: db.NewItem(id, price)}
	if err := db.Put(input); err != nil {
		return nil, err
	}
	// Bug: an eventually consistent read can miss the write.
	output, err := db.Client.GetItem(context.TODO(), &dynamodb.GetItemInput{
		TableName: aws.String(table), Key: db.Key(id),
	})
	if err != nil {
		return nil, err
	}
	return output.Item, nil
}
