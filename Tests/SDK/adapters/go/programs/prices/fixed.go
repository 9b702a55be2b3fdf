package prices

import (
	"context"

	"corpus.test/db"
	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
)

// SaveFixed reads with strong consistency.
func SaveFixed(id string, price int) (db.Item, error) {
	input := &dynamodb.PutItemInput{TableName: aws.String(table), Item: db.NewItem(id, price)}
	if err := db.Put(input); err != nil {
		return nil, err
	}
	output, err := db.Client.GetItem(context.TODO(), &dynamodb.GetItemInput{
		TableName: aws.String(table), Key: db.Key(id), ConsistentRead: aws.Bool(true),
	})
	if err != nil {
		return nil, err
	}
	return output.Item, nil
}
