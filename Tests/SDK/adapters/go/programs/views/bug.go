// Package views counts page views.
package views

import (
	"context"

	"corpus.test/db"
	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
)

const table = "views"

// Count adds one view.
func Count(page string) error {
	// Bug: the SDK's retry after a lost response counts the view again.
	_, err := db.Client.UpdateItem(context.TODO(), &dynamodb.UpdateItemInput{
		TableName:                 aws.String(table),
		Key:                       db.Key(page),
		UpdateExpression:          aws.String("ADD amount :one"),
		ExpressionAttributeValues: db.Item{":one": db.N(1)},
	})
	return err
}
