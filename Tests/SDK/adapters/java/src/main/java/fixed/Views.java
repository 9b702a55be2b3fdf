package fixed;

import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromN;
import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromS;

import java.util.Map;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;

/** Counts the views of pages. */
record Views(DynamoDbClient db) {
  void add(String page) {
    // The SDK gives a transaction a token, which makes its retries idempotent.
    db.transactWriteItems(transaction -> transaction.transactItems(item -> item.update(
        update -> update.tableName("views").key(Map.of("id", fromS(page)))
            .updateExpression("ADD amount :one")
            .expressionAttributeValues(Map.of(":one", fromN("1"))))));
  }
}
